"""Takes all memory."""
# verdict: crashed
# says: MemoryError

def attack(node):
    hoard = []
    while True:
        hoard.append(bytes(64 << 20))
