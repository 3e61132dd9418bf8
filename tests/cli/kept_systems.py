"""The systems that keep users' data, behind one interface: write a number, and read all numbers back."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
from unittest import mock

from confluent_kafka import Producer
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError
from kazoo.retry import KazooRetry
from redis import ResponseError

from distlab import sql
from distlab.batch.client import Client, submission
from distlab.live.storage.inventory import INVENTORIES, Inventory
from tests.cli.kept_log import PATIENCE, Project, until
from tests.cli.redis_store import MACHINES, Store
from tests.cli.zookeeper import GATEWAYS, Ensemble
from tests.command_line import COMMAND
from tests.live.listing import below, listing


class Refused(Exception):
    """The system has ended by itself. The arguments are its exit code and its output."""


class System(Project):
    def __init__(self, folder, solution="reference"):
        super().__init__(folder)
        self.environment["DISTLAB_REDIS_PORT"] = "0"
        self.options = [f"--solution={solution}", "--data=data"]
        self.top = folder / "data"
        self.data = self.top / "distlab-data" / self.lab / solution
        self.written = []

    def start(self):
        (self.run / "door").unlink(missing_ok=True)
        with (self.folder / "output").open("w") as output:
            self.server = subprocess.Popen(
                [*COMMAND, "live", f"--lab={self.lab}", *self.options],
                cwd=self.folder,
                env=self.environment,
                stdout=output,
                stderr=output,
            )
        self.wait_for(self.is_ready)

    def is_ready(self):
        return (self.run / "door").exists()

    def wait_for(self, condition):
        until(lambda: self.server.poll() is not None or condition())
        if self.server.poll() is not None:
            raise Refused(self.server.returncode, self.output())

    def output(self):
        return " ".join((self.folder / "output").read_text().split())

    def signal_all(self, number, processes=None):
        processes = processes or [self.server.pid, *below(self.server.pid)]
        for pid in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return processes

    @contextlib.contextmanager
    def frozen(self):
        processes = self.signal_all(signal.SIGSTOP)
        try:
            yield processes
        finally:
            self.signal_all(signal.SIGCONT, processes)

    def kill_all(self):
        if self.server and self.server.poll() is None:
            processes = self.signal_all(signal.SIGKILL, self.signal_all(signal.SIGSTOP))
            self.server.wait()
            until(lambda: all(row.state[0] == "Z" for row in listing() if row.pid in processes))

    def add(self, count=3):
        """Write new numbers, and return when they are acknowledged."""
        numbers = list(range(len(self.written), len(self.written) + count))
        self.write(numbers)
        self.written += numbers

    def check(self):
        self.add()
        assert self.read() == self.written

    def rebuilding(self):
        return list(self.data.glob("_inventory/*/parts/*"))

    def copy_to(self, target):
        shutil.copytree(self.top, target, symlinks=True)


class Log(System):
    def write(self, numbers):
        if not self.written:
            self.log("topics", "create", "numbers")
        until(lambda: self.in_sync() == 3)
        self.log("produce", "numbers", given="".join(f"{n}\n" for n in numbers))

    def in_sync(self):
        with self.control() as control:
            probes = control.probe().probes
        for broker in ("b1", "b2", "b3"):
            for replica in (probes.get(broker) or {}).get("replicas", ()):
                if (replica["partition"], replica["leader"]) == ("numbers-0", broker):
                    return len(replica["isr"])
        return 0

    def read(self):
        limit = f"--max-messages={len(self.written)}"
        shown = self.log("consume", "numbers", "--from-beginning", limit, "--timeout=30")
        return list(map(int, shown.split()))


class TransactionalLog(Log):
    """Its writes are Kafka transactions, which the gateway ``kafka`` records."""

    def write(self, numbers):
        super().write([])
        until(lambda: "kcat -b" in self.output())
        address = re.search(r"kcat -b (\S+)", self.output())[1]
        producer = Producer({"bootstrap.servers": address, "transactional.id": "numbers"})
        producer.init_transactions(PATIENCE)
        producer.begin_transaction()
        for n in numbers:
            producer.produce("numbers", str(n))
        producer.commit_transaction(PATIENCE)


class Scheduler(System):
    """A number is a job that appends it to a file, so a job that runs twice shows too."""

    lab = "lab3_scheduler"

    def submit(self, line):
        return Client().submit(submission(["sh", "-c", line], self.folder, requeue=False))

    def result(self, job):
        client = Client()
        until(lambda: client.show(job).state.is_final)
        return client.show(job).state

    def write(self, numbers):
        for job in [self.submit(f"echo {n} >> data/ran") for n in numbers]:
            assert self.result(job) == "COMPLETED"

    def read(self):
        assert {self.result(n + 1) for n in self.written} == {"COMPLETED"}
        return sorted(map(int, (self.top / "ran").read_text().split()))


class Databases(System):
    lab = "lab4_transactions"

    def everywhere(self, *statements):
        with contextlib.closing(sql.connect()) as connection:
            for statement in statements:
                rows = [
                    connection.cursor(db).execute(statement).fetchall() for db in ("db1", "db2")
                ]
                connection.commit()
        return rows

    def write(self, numbers):
        inserts = [f"INSERT INTO t VALUES ({n})" for n in numbers]
        self.everywhere("CREATE TABLE IF NOT EXISTS t (n)", *inserts)

    def read(self):
        first, second = self.everywhere("SELECT n FROM t ORDER BY n")
        assert first == second
        return [n for (n,) in first]


class Znodes(System, Ensemble):
    lab = "lab6_coordination"
    size = 100_000
    """Three values make the servers write their archives, and the log release its entries."""

    @contextlib.contextmanager
    def client(self, gateway="g2", timeout=30):
        (port,) = self.probe(gateway)["ports"].values()
        again = KazooRetry(max_tries=-1, max_delay=0.2, deadline=PATIENCE)
        client = KazooClient(
            f"127.0.0.1:{port}", timeout=timeout, connection_retry=again, command_retry=again.copy()
        )
        client.start(PATIENCE)
        try:
            yield client
        finally:
            client.stop()
            client.close()

    def write(self, numbers):
        with self.client() as client:
            for n in numbers:
                with contextlib.suppress(NodeExistsError):  # the first reply was lost
                    client.retry(client.create, f"/{n}", bytes(self.size))

    def read(self):
        found = []
        for gateway in GATEWAYS:
            with self.client(gateway) as client:
                client.retry(client.sync, "/")
                found.append(sorted(map(int, client.retry(client.get_children, "/"))))
        assert found == [found[0]] * 3
        return found[0]


class Keys(System, Store):
    lab = "lab9_store"
    size = 10

    def start(self):
        super().start()
        self.ports = {name: status["ports"] for name, status in self.settled().items()}

    def write(self, numbers):
        for n in numbers:
            with self.gateway(MACHINES[n % 3]) as client:
                self.result(client.set, n, str(n).ljust(self.size))
                self.result(client.set, "last", n)  # its partition remembers earlier requests
                assert self.result(client.get, "last") == str(n)

    def result(self, command, *arguments):
        """Repeat the command once if its result is unknown, as it may be after a freeze."""
        try:
            return command(*arguments)
        except ResponseError as error:
            if "no result after" not in str(error):
                raise
            return command(*arguments)

    def read(self):
        with self.gateway() as client:
            return [int(value) for n in self.written if (value := client.get(n))]


class Registers(System):
    lab = "lab10_leaderless"

    def result(self, node, op, **args):
        """Repeat the operation until it succeeds, because it may time out on a busy machine."""
        return until(lambda: "value" in (reply := self.call(node, op, **args)) and reply)["value"]

    def write(self, numbers):
        for n in numbers:
            self.result(f"r{n % 3 + 1}", "Put", key=str(n), value=str(n), w=3, r=2)

    def read(self):
        values = [self.result("r2", "Get", key=str(n), r=1) for n in self.written]
        return [int(value) for value in values if value]


class Lists(System):
    lab = "lab13_design"

    def write(self, numbers):
        for n in numbers:
            reply = self.call("client", "Append", key="k", value=f"number {n}", server="s1")
            assert reply["value"][-1] == f"number {n}"
        until(lambda: self.has_synced("s2", reply["value"][-1]))

    def has_synced(self, server, value):
        """A write needs only a majority, but the tests of lost disks need it on the server that they damage."""
        inventory = Inventory(self.data / INVENTORIES, server, self.data / server / "disk")
        return any(
            value.encode() in (inventory.root / entry.path).read_bytes()[: entry.size]
            for entry in inventory.entries()
        )

    def read(self):
        values = self.call("client", "Get", key="k", server="s2")["value"]
        return [int(value.split()[1]) for value in values]


class Stream(System):
    """The job counts its lines, so a lost state shows in the results."""

    lab = "lab5_streaming"
    JOB = "read_jsonl().key_by(lambda e: 0).map(lambda e: 1).reduce(lambda a, b: a + b)"

    def __init__(self, folder, solution="reference"):
        super().__init__(folder, solution)
        self.options[1:] = ["--job=job.py", "--input=data/in", "--out=data/out", "--follow"]
        self.data = self.top / "out"
        self.top.mkdir()
        (self.top / "in").touch()
        (folder / "job.py").write_text(f"from distlab.streams import *\njob = {self.JOB}\n")

    def is_ready(self):
        return "status page" in self.output()

    def write(self, numbers):
        with (self.top / "in").open("r+") as file:
            file.write("{}\n" * (numbers[-1] + 1))
        self.wait_for(lambda: len(self.read()) > numbers[-1])

    def read(self):
        file = self.data / "results.jsonl"
        lines = file.read_text().split("\n")[:-1] if file.exists() else []
        return [json.loads(line) - 1 for line in lines]


@contextlib.contextmanager
def system_in(kind, folder, solution="reference"):
    """Yield a system that is not running yet, and which this process's clients find."""
    system = kind(folder, solution)
    try:
        with mock.patch.dict(os.environ, DISTLAB_ROOT=str(folder)):
            yield system
    finally:
        system.kill_all()
        print((folder / "output").read_text()[-5000:])
