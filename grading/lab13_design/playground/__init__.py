"""The lab 13 playground, which serves JSON requests with the store of part 13A. It is not graded."""
