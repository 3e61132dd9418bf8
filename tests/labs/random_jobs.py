"""Random streaming jobs, and their answers in plain Python. The answers use nothing of the runtime."""

import copy
import heapq
import json
from collections import Counter, defaultdict
from decimal import Decimal
from random import Random
from types import SimpleNamespace

from distlab import streams
from distlab.core import MS, SECOND
from distlab.faults import At, Crash, Fault, Noise, Pause, Plan
from distlab.jobs import JobFile
from distlab.sim import Simulation

# Each value is a tuple (user, amount). The keys and the state have types that a careless encoding would change.
KEYS = [
    lambda value: value[0],
    lambda value: (value[1] % 2, None),
    lambda value: [1, "1", 1.0, b"1", Decimal(2)][value[1] % 5],
]
STATELESS = [
    ("map", lambda value: (value[0], value[1] * 3 + 1)),
    ("filter", lambda value: value[1] % 4),
    ("flat_map", lambda value: [value] * (value[1] % 3)),
]


def running(value, state):
    """Depends on the order of the values."""
    state.value = (state.value * 2 + value[1]) % 101
    yield value[0], state.value
    if state.value % 7 == 0:
        state.value = None


def distinct(value, state):
    item = value[0].encode(), value[1] % 4
    if item not in state.value:
        state.value.add(item)
        yield value


def summary(values):
    return min(values)[0], len(values) + sum(amount for _, amount in values)


def draw_steps(seed):
    random = Random(f"steps {seed}")
    steps = random.sample(STATELESS, random.randint(0, 2))
    is_ordered = True
    for stage in range(random.choice([0, 1, 1, 2, 2, 3])):
        if not stage or random.random() < 0.4:
            steps.append(("key_by", random.choice(KEYS)))
            is_ordered = not stage
        if is_ordered and random.random() < 0.4:
            steps.append(("process", *random.choice([(running, 0), (distinct, set())])))
        else:
            size = random.randint(1, 20)
            shapes = [
                ("tumbling", size, 3),
                ("sliding", size, random.randint(1, size)),
                ("session", size // 2 + 1),
            ]
            steps.append(("window", *random.choice(shapes), is_ordered))
            is_ordered = True
        steps += random.sample(STATELESS, random.randint(0, 1))
    return random.choice([0, 2, 10]), steps


def with_bounds(value, start, end):
    return value[0], value[1] + int(7 * start + 11 * end)


def job(seed):
    delay, steps = draw_steps(seed)
    stream = streams.read_jsonl(time="t", unit="s", max_delay=delay).map(lambda e: (e["u"], e["n"]))
    for kind, *arguments in steps:
        if kind == "window":
            stream = stream.window(getattr(streams, arguments[0])(*arguments[1:-1])).apply(summary)
            stream = stream.map(
                lambda w: with_bounds(w.value, w.start.timestamp(), w.end.timestamp())
            )
        else:
            stream = getattr(stream, kind)(*arguments)
    return stream


def plain_windows(rows, late, kind, size, *more):
    *more, is_ordered = more
    size *= SECOND
    windows = defaultdict(dict)
    for key, time, closed, value in rows:
        own = windows[key]
        if kind == "session":
            joined = [w for w in own if w[1] > closed and w[0] < time + size and time < w[1]]
            spans = [
                (min([time, *(w[0] for w in joined)]), max([time + size, *(w[1] for w in joined)]))
            ]
        else:
            slide, offset = (
                (size, more[0] * SECOND) if kind == "tumbling" else (more[0] * SECOND, 0)
            )
            starts = range(time // SECOND * SECOND, time - size, -SECOND)
            joined, spans = [], [(s, s + size) for s in starts if (s - offset) % slide == 0]
        spans = [span for span in spans if span[1] > closed and (is_ordered or time >= closed)]
        for span in spans:
            values = [each for window in joined for each in own.pop(window)]
            own.setdefault(span, []).extend([*values, value])
        if not spans:
            late.append(value)
    return [
        (
            key,
            end - 1,
            float("-inf"),
            with_bounds(summary(own[start, end]), start / SECOND, end / SECOND),
        )
        for key, own in windows.items()
        for start, end in sorted(own, key=lambda window: window[1])
    ]


def plain_answer(seed, files):
    """Return the results and the late values. A row also has the time up to which windows had closed."""
    delay, steps = draw_steps(seed)
    rows, late, latest = [], [], float("-inf")
    for event in heapq.merge(*files, key=lambda event: event["t"]):
        latest = max(latest, event["t"])
        rows.append(
            (None, event["t"] * SECOND, (latest - delay) * SECOND, (event["u"], event["n"]))
        )
    for kind, function, *more in steps:
        if kind == "window":
            rows = plain_windows(rows, late, function, *more)
            continue
        before, rows, states = rows, [], defaultdict(lambda: SimpleNamespace(value=None))
        for key, time, closed, value in before:
            if kind == "process":
                if states[key].value is None:
                    states[key].value = copy.copy(more[0])
                values = list(function(value, states[key]))
            elif kind == "key_by":
                key, values = function(value), [value]
            elif kind == "filter":
                values = [value] * bool(function(value))
            else:
                values = [function(value)] if kind == "map" else function(value)
            rows += [(key, time, closed, each) for each in values]
    return Counter(row[-1] for row in rows), Counter(late)


def draw_files(random):
    files = [[] for _ in range(random.choice([1, 1, 3]))]
    for n in range(random.choice([0, 1, 60, 60, 120, 120, 120, 120])):
        time = n - 20 - random.choice([0, 0, 0, 1, 3, 9, 30])
        random.choice(files).append(
            {"t": time, "u": random.choice("abcde"), "n": random.randrange(9)}
        )
    return files


def check_random_job(solution, seed):
    """Run a random job with random faults, compare it with the plain answer, and return what the run covered."""
    from grading.lab5_streaming.own_job.simulated import cluster_for, draw_crashes, run_to_end
    from grading.lab5_streaming.own_job.stages import Settings

    random = Random(seed)
    files = draw_files(random)
    store = {f"in{n}": "\n".join(map(json.dumps, each)).encode() for n, each in enumerate(files)}
    pause = random.choice([0, 30 * MS])
    settings = Settings(
        JobFile(__name__), tuple(store), False, random.randint(2, 9), 10 * MS, pause, seed
    )
    covered = Counter(step[0] for step in draw_steps(seed)[1])

    def start(store):
        cluster = cluster_for(solution, settings, random.randint(1, 3), store, timeout=400 * MS)
        faults = list(draw_crashes(random, cluster, random.randint(0, 2)))
        for node in random.choices(list(cluster.members), k=random.randint(0, 2)):
            action = random.choice([Crash(node, 20 * MS), Pause(node, 450 * MS)])
            faults.append(Fault(At(random.randrange(300 * MS)), action))
        return Simulation(cluster, Plan(tuple(faults)), Noise(seed=seed, delay=(100, 3 * MS)))

    simulation = start(store)
    if random.random() < 0.4:  # everything is killed, and continues with any parallelism
        simulation.run(until=random.randrange(400 * MS))
        simulation = start(dict(simulation.store))
        covered["resumed"] += any("complete" in key for key in simulation.cluster.store)
    output = run_to_end(simulation)
    assert output is not None, f"job {seed} did not finish"
    results, late = plain_answer(seed, files)
    assert Counter(map(tuple, output["results.jsonl"])) == results, seed
    assert Counter(tuple(line["record"]) for line in output["late.jsonl"]) == late, seed
    return covered + Counter(
        results=len(results), late=len(late), crashes=simulation.tally["crash"]
    )
