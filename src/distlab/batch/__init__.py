"""The client side of lab 3's kept cluster, which runs users' commands. Its nodes are in that lab's ``playground``.

This package imports no lab, because a shell script may start ``distlab jobs`` hundreds of times.
"""
