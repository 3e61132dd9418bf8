"""The nodes of labs 2 to 5, behind this lab's interfaces. Importing this package loads those labs' solutions."""

from distlab.grade.runs.earlier_labs import play

for lab in ("lab2_log", "lab3_scheduler", "lab4_transactions", "lab5_streaming"):
    play(lab)
