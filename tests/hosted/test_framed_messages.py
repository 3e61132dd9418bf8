"""Reports and the adversary read the messages of programs, whatever bytes those are."""

import json
import os
import pickle
from random import Random
from xmlrpc.client import Fault, dumps

import pytest

from distlab.core.codec import encode
from distlab.grader.stages.adversary.kinds import Kinds
from distlab.hosted.decoding import decoded, detailed
from distlab.hosted.decoding.pieces import Joiner
from distlab.hosted.messages import Frames

HEAD = b"POST /RPC2 HTTP/1.1\r\nHost: s2\r\n\r\n"
EXAMPLES = {
    b'{"term":1}\n': '{"term": 1}',
    b'\0\0\0\n{"term":1}': '{"term": 1}',
    HEAD: "HTTP POST /RPC2",
    HEAD + b"[1]": "HTTP POST /RPC2 [1]",
    HEAD + dumps((3, "s1"), "vote").encode(): 'vote(3, "s1")',
    dumps(({"ok": True},), methodresponse=True).encode(): 'result({"ok": true})',
    dumps(Fault(1, "KeyError")).encode(): 'fault("KeyError")',
    b"\0\0\0\x17" + pickle.dumps(("vote", 3)): "pickle('vote', 3)",
}
FORMATS = {
    "object": lambda *call: json.dumps({"body": {"type": call[0], "with": call[1:]}}).encode(),
    "list": lambda *call: json.dumps(call).encode() + b"\n",
    "XML-RPC": lambda *call: dumps(call[1:], call[0]).encode(),
    "pickle": lambda *call: pickle.dumps(call),
}


def kind(data):
    return Kinds().of(Frames, encode(Frames(1, 2, 3, (data,))))


@pytest.mark.parametrize("data", EXAMPLES, ids=range(len(EXAMPLES)))
def test_a_message_is_shown_without_its_framing(data):
    assert decoded(data) == EXAMPLES[data]


@pytest.mark.parametrize("name", ["list", "XML-RPC"])
def test_a_long_message_keeps_its_disputed_entry(name):
    data = FORMATS[name]("append", 3, [{"value": f"v{n}"} for n in range(50)])
    assert '3, ["(30 more)", {"value": "v30"}, "(19 more)"]' in detailed(data, ["v30"])


@pytest.mark.parametrize("write", FORMATS.values(), ids=FORMATS)
def test_the_kind_of_a_message_depends_on_its_method_and_not_on_its_values(write):
    first = kind(write("append", 1, "s1", []))
    assert first == kind(write("append", 2, "s2", ["v100"])) != kind(write("vote", 1, "s1", []))


@pytest.mark.parametrize(
    "data", [b'{"term":1}', b"\0\0\0\x03abc", b"POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\n[1]"]
)
def test_a_message_is_joined_wherever_it_was_cut(data):
    joiner = Joiner()
    for at in range(1, len(data)):
        assert (joiner.add(data[:at]), joiner.add(data[at:])) == (b"", data)


def test_nothing_in_a_message_is_executed_or_expanded(tmp_path):
    class Effect:
        def __reduce__(self):
            return os.mkdir, (str(tmp_path / "made"),)

    assert "mkdir" in detailed(pickle.dumps(Effect()), []) + kind(pickle.dumps(Effect()))
    assert not (tmp_path / "made").exists()
    entity = (
        dumps(("X",), "f").replace("X", "&e;").replace("?>", '?><!DOCTYPE d [<!ENTITY e "y">]>')
    )
    assert decoded(entity.encode()) != 'f("y")'


def test_damaged_messages_give_short_printable_text():
    random = Random(1)
    samples = [b"[" * depth + b"]" * depth + b"\n" for depth in (300, 900, 30_000)]
    for data in random.choices(list(EXAMPLES), k=2000):
        at = random.randrange(len(data))
        samples.append(data[:at] + random.randbytes(random.randrange(3)) + data[at + 1 :])
    for data in samples:
        text = detailed(data, ["v"])
        assert text.isprintable()
        assert len(text) <= 240
        assert isinstance(kind(data), str)
