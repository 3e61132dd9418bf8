"""What faults do to connections and datagrams."""

import pytest

from distlab.core import MS
from distlab.faults import At, Crash, Delay, Drop, Duplicate, Nth, Partition, Pause, Survival
from distlab.sim import ProgramError
from tests.hosted.running import cluster_of, output_of

RECEIVER = """
import zmq
socket = zmq.Context().socket(zmq.PULL)
socket.bind("tcp://*:1")
while True:
    print(socket.recv_string())
"""
SENDER = """
import time, zmq
one, two = (zmq.Context().socket(zmq.PUSH) for _ in "12")
for socket in (one, two):
    socket.connect("tcp://localhost:1")
for socket, text in ((one, "1"), (one, "2"), (two, "x"), (one, "3")):
    time.sleep(0.3)
    socket.send_string(text)
time.sleep(9)
"""
FIRST = Nth("b", "a", 1, "Frames")


@pytest.mark.parametrize(
    ("fault", "received"),
    [
        ((FIRST, Delay(700 * MS)), "x123"),
        ((FIRST, Duplicate(MS)), "12x3"),
        ((FIRST, Drop()), "2x3"),
        ((Nth("b", "a", 1, "Dial"), Drop()), "12x3"),
        ((At(200 * MS), Partition((("a",), ("b",)), 500 * MS)), "12x3"),
        ((At(400 * MS), Crash("a", 250 * MS, Survival.ALL)), "2x3"),
        ((At(400 * MS), Crash("a", 250 * MS, Survival.NOTHING)), "3"),
    ],
)
def test_a_fault_acts_as_it_does_on_tcp(tmp_path, fault, received):
    assert output_of(cluster_of(tmp_path, a=RECEIVER, b=SENDER), fault) == list(received)


@pytest.mark.parametrize(
    ("faults", "received"),
    [
        (((FIRST, Delay(400 * MS)), (At(200 * MS), Pause("a", 1500 * MS))), "12x3"),
        (((FIRST, Drop()), (Nth("a", "b", 1, "Reset"), Drop())), "2x3"),
    ],
)
def test_two_faults_keep_the_order_and_the_recovery(tmp_path, faults, received):
    assert output_of(cluster_of(tmp_path, a=RECEIVER, b=SENDER), *faults) == list(received)


def test_two_holders_of_a_port_are_an_error(tmp_path):
    with pytest.raises(ProgramError, match="a and c have each bound port 1"):
        output_of(cluster_of(tmp_path, a=RECEIVER, c=RECEIVER, b=SENDER))


def test_a_stream_pushes_back_and_delivers_everything(tmp_path):
    script = """
        import asyncio
        async def handle(reader, writer):
            await asyncio.sleep(0.5)
            print("reading")
            print(len(await reader.read()))
            writer.close()
        async def main():
            await asyncio.start_server(handle, port=1)
            reader, writer = await asyncio.open_connection("localhost", 1)
            writer.get_extra_info("socket").setsockopt(6, 1, 1)  # TCP_NODELAY
            writer.write(bytes(20_000_000))
            await writer.drain()
            print("drained")
            writer.write_eof()
            print(await reader.read())
            writer.close()
        asyncio.run(main())
    """
    assert output_of(cluster_of(tmp_path, a=script)) == ["reading", "drained", "20000000", "b''"]


@pytest.mark.parametrize("method", ["close_clients", "abort_clients"])
def test_a_server_disconnects_its_clients(tmp_path, method):
    script = f"""
        import asyncio
        async def handle(reader, writer):
            await reader.read()
            print("disconnected")
        async def main():
            server = await asyncio.start_server(handle, port=1)
            clients = [await asyncio.open_connection("localhost", 1) for _ in range(2)]
            await asyncio.sleep(0.1)
            server.{method}()
            await asyncio.sleep(0.1)
            print([await reader.read() for reader, _ in clients])
            for _, writer in clients:
                writer.close()
        asyncio.run(main())
    """
    expected = ["disconnected", "disconnected", "[b'', b'']"]
    assert output_of(cluster_of(tmp_path, a=script)) == expected


def test_a_datagram_can_be_answered_and_duplicated(tmp_path):
    script = """
        import asyncio
        class Peer(asyncio.DatagramProtocol):
            def datagram_received(self, data, sender):
                print(data.decode(), *sender)
                if data == b"ping":
                    transport.sendto(b"pong", sender)
        loop = asyncio.new_event_loop()
        transport, _ = loop.run_until_complete(loop.create_datagram_endpoint(Peer, {}))
        {}
        loop.run_forever()
    """
    server = script.format("('0.0.0.0', 7)", "")
    client = script.format("remote_addr=('127.0.0.1', 7)", "transport.sendto(b'ping')")
    fault = Nth("a", "b", 1), Duplicate(MS)
    assert output_of(cluster_of(tmp_path, b=server, a=client), fault) == ["pong 127.0.0.1 7"] * 2
