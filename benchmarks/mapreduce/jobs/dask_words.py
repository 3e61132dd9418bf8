"""Word count on a Dask bag, from the directory ``in`` to the directory ``out``."""

from operator import itemgetter

from dask import bag

from benchmarks.mapreduce.jobs import plain_words

if __name__ == "__main__":
    pairs = bag.read_text("in/*").map(plain_words.map).flatten()
    totals = pairs.foldby(itemgetter(0), lambda total, pair: total + pair[1], 0, int.__add__, 0)
    totals.map(lambda pair: f"{pair[0]}\t{pair[1]}").to_textfiles("out/part-*")
