"""Prints the real outcome of each case, in the format of linux.txt: ``python -m tests.hosted.endings.real``.

Each case has its own hosts, which are network namespaces on a bridge. The namespaces have no names and no other route,
and they end with their processes, which all end with this one.
"""

import ctypes
import multiprocessing
import os
import signal
import subprocess
import sys
import time

from tests.hosted.endings import peer
from tests.hosted.endings.cases import CASES, SURVIVOR, VICTIM

UNSHARE = "unshare --net --pid --fork --kill-child --mount-proc"
CLONE_NEWNET = 0x40000000
MAC = {SURVIVOR: "2:0:0:0:0:1", VICTIM: "2:0:0:0:0:2"}
LIBC = ctypes.CDLL(None)
Process = multiprocessing.get_context("fork").Process


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def new_namespace():
    assert LIBC.unshare(CLONE_NEWNET) == 0
    return os.open("/proc/self/ns/net", os.O_RDONLY)


def enter(namespace):
    assert LIBC.setns(namespace, CLONE_NEWNET) == 0


def new_host(port, address, other, hub):
    """The neighbor's entry is static, so that a failure of ARP cannot reveal a cut."""
    namespace = new_namespace()
    far_end = f"name {port} netns /proc/{os.getpid()}/fd/{hub}"
    ip(
        f"link add name eth0 up address {MAC[address]} type veth peer {far_end}",
        "link set lo up",
        f"address add {address}/24 dev eth0",
        f"neighbor add {other} lladdr {MAC[other]} dev eth0 nud permanent",
    )
    enter(hub)
    ip(f"link set {port} up")
    return namespace


def start(namespace, arguments, output):
    def run():
        enter(namespace)
        os.dup2(output, 1)
        peer.main(*arguments)

    process = Process(target=run, daemon=True)
    process.start()
    return process


def measure(name):
    case, hub = CASES[name], new_namespace()
    ours = new_host("survivor", SURVIVOR, VICTIM, hub)
    theirs = new_host("victim", VICTIM, SURVIVOR, hub)
    # After a power failure, the old host stays disconnected, and one that knows no connection replaces it.
    fresh = new_host("fresh", VICTIM, SURVIVOR, hub) if "power" in name else None
    ip(
        "link add name hub up type bridge",
        "link set survivor master hub",
        "link set victim master hub",
    )
    time.sleep(1.5)  # The kernel may take a second to notice that a link is up.
    reading, writing = os.pipe2(os.O_NONBLOCK)
    zero = time.monotonic()
    victim, survivor = start(theirs, case.victim, 2), start(ours, case.survivor, writing)
    events = [(begin, kind) for kind, begin, _ in case.faults]
    events += [(end, f"end of {kind}") for kind, _, end in case.faults if end]
    for second, event in sorted(events):
        time.sleep(max(0, zero + second - time.monotonic()))
        if event in ("cut", "power"):
            ip("link set victim nomaster")
        if event in ("kill", "power"):
            victim.kill()
        elif event in ("pause", "end of pause"):
            os.kill(victim.pid, signal.SIGSTOP if event == "pause" else signal.SIGCONT)
        elif event == "end of cut":
            ip("link set victim master hub")
        elif event == "end of kill":
            victim = start(theirs, case.victim, 2)
        elif event == "end of power":
            victim = start(fresh, case.victim, 2)
            ip("link set fresh master hub")
        if time.monotonic() > zero + second + 0.3:
            print(f"{name}: the machine is busy, so the {event} came late", file=sys.stderr)
    survivor.join()
    victim.kill()
    os.write(1, f"{name} = {' '.join(os.read(reading, 4096).decode().split())}\n".encode())


def main():
    if os.getpid() != 1:
        command = [*UNSHARE.split(), sys.executable, "-m", __spec__.name, *sys.argv[1:]]
        os.execvp(command[0], command)
    runs = [Process(target=measure, args=[name]) for name in sys.argv[1:] or CASES]
    for run in runs:
        run.start()
        time.sleep(0.12)
    for run in runs:
        run.join()


if __name__ == "__main__":
    main()
