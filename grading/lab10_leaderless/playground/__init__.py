"""The lab 10 playground, which serves JSON requests with the store of part 10C. It is not graded."""
