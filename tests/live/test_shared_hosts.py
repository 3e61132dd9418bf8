"""Hosts with their users' ssh settings, their administrators' limits, and other students."""

import io
import socket
import subprocess
import sys
from contextlib import ExitStack, closing
from importlib.machinery import ModuleSpec
from importlib.util import module_from_spec
from pathlib import Path
from zipfile import ZipFile

import pytest
from msgspec.structs import replace

from distlab.cli.hosts_file import read_hosts
from distlab.cli.student.doctor import _examined, _examined_hosts
from distlab.core import Node
from distlab.core.cluster import Cluster, Member
from distlab.core.errors import HarnessBug
from distlab.grade.playground import HOST, Playground, free_ports, with_host_ports
from distlab.live.hosts import protocol
from distlab.live.hosts.code import packed_code
from distlab.live.hosts.fleet import Fleet
from distlab.live.hosts.host import Host
from tests.cli.kept_log import Project, until
from tests.live.namespaces import machines as machines


def diagnosed(hosts, folder):
    return _examined_hosts(Fleet(hosts, "doctor", folder))


def listening():
    return sorted(subprocess.check_output(["ss", "-Hltn"], text=True).splitlines())


@pytest.mark.system
def test_the_users_ssh_settings_do_not_break_the_login(machines, tmp_path):
    (tmp_path / "ssh_config").write_text(f"""
        IgnoreUnknown UseKeychain
        UseKeychain yes
        Host 10.81.0.1
            ControlMaster auto
            ControlPath {tmp_path}/closed
            ControlPersist yes
            ExitOnForwardFailure yes
            LocalForward {HOST}:8888 {HOST}:8888
            DynamicForward {HOST}:8888
            RemoteForward 22 {HOST}:8888
            RemoteCommand bash -l
            RequestTTY force
            SessionType none
            StdinNull yes
            ForkAfterAuthentication yes
            PermitLocalCommand yes
            LocalCommand cat
    """)
    with socket.create_server((HOST, 8888)):
        [found] = diagnosed(read_hosts(tmp_path / "hosts.toml")[:1], tmp_path)
    assert found.level == "ok", found


@pytest.mark.system
def test_a_shared_connection_is_used_and_left_as_it_was(machines, tmp_path):
    host = read_hosts(tmp_path / "hosts.toml")[0]
    settings = f"ControlPath {tmp_path}/%p\nLocalForward {HOST}:8888 {HOST}:8888"
    (tmp_path / "ssh_config").write_text(settings)
    with ExitStack() as stack:
        stack.callback(stack.enter_context(subprocess.Popen(["ssh", "-MN", host.name])).terminate)
        until((tmp_path / "22").exists)
        before = until(listening)
        (tmp_path / "key").unlink()  # a new login would fail
        [found] = diagnosed([host], tmp_path)
        assert found.level == "ok", found
        assert listening() == before


@pytest.mark.system
def test_doctor_reports_each_way_to_refuse_forwarding(machines, tmp_path):
    hosts = [Host(f"10.81.0.{n}", sys.executable) for n in (13, 23, 33)]  # see the sshd_config
    for host in hosts:
        machines[2].run(f"ip addr add {host.name}/24 dev eth0")
    for found in diagnosed(hosts, tmp_path):
        assert "refuses port forwarding" in found.text


@pytest.mark.system
def test_only_the_ports_that_are_busy_on_the_host_are_replaced(machines, tmp_path):
    def create():
        ports = free_ports("abc", "", 7000).values()
        return Playground(about=[], cluster=Cluster({"n": Member(Node)}), ports={"n": [*ports]})

    host = read_hosts(tmp_path / "hosts.toml")[0]
    first, second = (Fleet([replace(host, directory=name)], "lab", tmp_path) for name in "ab")
    with closing(first), closing(second):
        for fleet in (first, second):
            fleet.place(create().cluster)
            fleet.open(tmp_path)
        first.reserve({"n": [7001]})
        playground = with_host_ports(create, second)
    assert {7000, 7001, 7002} - {*playground.ports["n"]} == {7001}
    assert not playground.about  # no warning, so all three were forwarded


@pytest.mark.system
def test_kafka_has_transactions_on_all_hosts_and_outlasts_the_first(machines, tmp_path):
    kafka = pytest.importorskip("confluent_kafka")
    admin = pytest.importorskip("confluent_kafka.admin")
    project = Project(tmp_path)
    project.options = ["--hosts", "hosts.toml"]
    project.environment["DISTLAB_KAFKA_PORT"] = "9092"
    settings = {"bootstrap.servers": f"{HOST}:9093,{HOST}:9094"}

    def write(producer, value):
        for partition in range(3):
            producer.produce("t", value, partition=partition)
        assert producer.flush(120) == 0

    def read():
        with closing(
            kafka.Consumer(settings | {"group.id": "g", "enable.auto.commit": False})
        ) as consumer:
            consumer.assign([kafka.TopicPartition("t", n, 0) for n in range(3)])
            return [message.value() for message in consumer.consume(3, 120)]

    with ExitStack() as stack:
        stack.callback(project.stop)
        project.start()
        client = admin.AdminClient(settings)
        until(lambda: client.list_topics(timeout=60).topics)
        client.create_topics([admin.NewTopic("t", 3, 3)])["t"].result()
        producer = kafka.Producer(settings | {"transactional.id": "x"})
        producer.init_transactions(120)
        for end in ("abort", "commit"):
            producer.begin_transaction()
            write(producer, end)
            getattr(producer, f"{end}_transaction")(120)
        assert read() == [b"commit"] * 3
        with machines[0].cut():
            errors = []
            plain = {
                "on_delivery": lambda error, _: errors.append(error),
                "socket.timeout.ms": 5000,
                "topic.metadata.refresh.interval.ms": 500,
            }
            write(kafka.Producer(settings | plain), "later")
            assert errors == [None] * 3


@pytest.mark.system
def test_a_crash_of_the_agent_is_our_bug(tmp_path):
    host = Host("here", sys.executable, HOST, directory=str(tmp_path), command=())
    with closing(Fleet([host], "lab", tmp_path)) as fleet:
        fleet.open(tmp_path)
        fleet.connections["here"].link.send(protocol.Reserve([1 << 20]))
        with pytest.raises(HarnessBug, match="OverflowError"):
            fleet.connections["here"].reply()
        with pytest.raises(HarnessBug):
            fleet.check()


@pytest.mark.system
def test_a_host_that_is_lost_during_the_checks_is_not_a_blocked_port(tmp_path):
    exits = "import os, runpy, socket, sys; socket.create_connection = lambda *a, **k: os._exit(1)"
    command = (sys.executable, "-c", f"{exits}; runpy.run_module(sys.argv[-1], None, '__main__')")
    good = Host("good", sys.executable, HOST, directory=str(tmp_path), command=())
    lost, other = diagnosed([replace(good, name="lost", command=command), good], tmp_path)
    assert "the connection was lost" in lost.text
    assert other.level == "ok"


def test_doctor_gives_advice_only_for_errors_of_the_machine(tmp_path):
    assert _examined("disk", (tmp_path / "absent").read_text, "advice").advice == "advice"
    assert "internal error" in _examined("disk", lambda: 1 / 0, "advice").advice


def test_hosts_get_the_files_of_a_submission(tmp_path, monkeypatch):
    wanted = {"node.py", "table.json", "data/words.txt"}
    lab = tmp_path / "labs" / "mine"
    for name in (*wanted, ".secret.toml", "env/pyvenv.cfg", "env/big.py", "node.py.bak"):
        (lab / name).parent.mkdir(parents=True, exist_ok=True)
        (lab / name).touch()
    spec = ModuleSpec("labs.mine", None)
    spec.submodule_search_locations = [str(lab)]
    monkeypatch.setitem(sys.modules, spec.name, module_from_spec(spec))
    sent = [Path("/", name) for name in ZipFile(io.BytesIO(packed_code(tmp_path))).namelist()]
    assert {str(path.relative_to(lab)) for path in sent if lab in path.parents} == wanted
