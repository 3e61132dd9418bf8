"""Runs one round of PageRank. Each line has a page, its rank, and the pages that it links to."""


def map(line):
    page, rank, *links = line.split()
    yield page, (0.0, links)
    for link in links:
        yield link, (float(rank) / len(links), [])


def reduce(page, values):
    rank = 0.15 + 0.85 * sum(share for share, _ in values)
    links = [link for _, some in values for link in some]
    yield page, round(rank, 3), *links
