"""Word count as each kind of program, with awkward inputs and their plain answer."""

import gzip
from collections import Counter
from random import Random

MAPPERS = {
    "plain": """
encoding = "latin-1"
def map(line):
    for word in line.encode("latin-1").split():
        yield word, 1
""",
    "app": """
from labs.lab1_mapreduce.apps import App
class Words(App):
    def map(self, line, source):
        return [(word, 1) for word in line.split()]
""",
    "streaming": r'''
mapper = r"""perl -ne 'print "$_\t1\n" for split' """
''',
    "mrjob": """
from mrjob.job import MRJob
from mrjob.protocol import BytesProtocol, BytesValueProtocol
class Words(MRJob):
    INPUT_PROTOCOL = BytesValueProtocol
    INTERNAL_PROTOCOL = OUTPUT_PROTOCOL = BytesProtocol
    def mapper(self, _, line):
        return [(word, b"1") for word in line.split()]
""",
}
REDUCERS = {
    "plain": "def reduce(word, counts): return sum(counts)\ncombine = reduce\n",
    "app": "    def reduce(self, word, counts): yield b'%b\\t%d' % (word, sum(counts))\n",
    "streaming": r'''reducer = r"""LC_ALL=C uniq -c | perl -ane 'print "$F[1]\t$F[0]\n"'"""''',
    "mrjob": "    def reducer(self, word, counts): yield word, b'%d' % sum(map(int, counts))\n"
    "    combiner = reducer\n",
}


def write_input(folder, files=3, long_line=300_000):
    """Write the files, and return their words in order."""
    random = Random(1)
    text = b"".join(b"w%d common\n" % random.randrange(500) for _ in range(30_000))
    long = (b"x" * 999 + b" ") * (long_line // 1000)
    contents = [
        (b"\xef\xbb\xbfmarked line\r\nno newline", b"marked line no newline"),
        (b"", b""),
        (gzip.compress(text), text),
        (b"caf\xe9 \xff\n", b"caf\xe9 \xff"),
        ("wide\n".encode("utf-16"), b"wide"),
        (long, long),
        *((b"small %d" % n, b"small %d" % n) for n in range(files)),
    ]
    folder.mkdir()
    for number, (stored, _) in enumerate(contents):
        (folder / f"{number}.txt").write_bytes(stored)
    return [word for _, meant in contents for word in meant.split()]


def counted(words):
    return sorted(b"%b\t%d" % pair for pair in Counter(words).items())
