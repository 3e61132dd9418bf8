"""Random streaming jobs, which ``random_job_answers.py`` also computes without the runtime."""

import json
from collections import Counter
from random import Random

from distlab import streams
from distlab.core import MS
from distlab.faults import At, Crash, Fault, Noise, Pause, Plan
from distlab.jobs import JobFile
from distlab.sim import Simulation
from tests.labs.random_job_answers import plain_answer
from tests.labs.random_job_steps import (
    as_value,
    draw_program,
    kinds_in,
    on_left,
    on_right,
    paired,
    ring,
    summary,
    with_bounds,
)


def job(seed):
    delays, steps = draw_program(seed)
    first, second = (
        streams.read_jsonl(name=name, time="t", unit="s", max_delay=delay)
        for name, delay in zip(("", "second"), delays, strict=True)
    )
    if steps and steps[0][0] == "key_by":  # a source's records travel in another form
        first = first.key_by(lambda e: e["u"]).process(lambda e, state: [e])
    return built(first.map(as_value), steps, second.map(as_value))


def built(stream, steps, second):
    for kind, *arguments in steps:
        if kind == "window":
            shape, how = arguments
            windows = stream.window(shape_of(shape))
            if how == "apply":
                stream = windows.apply(summary)
            else:
                stream = windows.count() if how == "count" else windows.sum(how)
            stream = stream.map(result_of)
        elif kind == "process":
            function, initial, on_timer, on_end = arguments
            stream = stream.process(function, initial, on_timer=on_timer, on_end=on_end)
        elif kind == "fork":
            left_steps, right_steps, reads_second, how, *options = arguments
            left = built(stream, left_steps, second)
            right = built(second if reads_second else stream, right_steps, second)
            stream = combined(left, right, how, *options)
        else:
            stream = getattr(stream, kind)(*arguments)
    return stream


def combined(left, right, how, *options):
    if how == "union":
        return left.union(right)
    if how == "connect":
        return left.connect(right).process(on_left, on_right, 0, on_timer=ring)
    if how == "interval_join":
        return left.interval_join(right, *options).map(paired)
    return left.join(right, shape_of(*options)).map(lambda window: paired(window.value))


def shape_of(shape):
    return getattr(streams, shape[0])(*shape[1:])


def result_of(window):
    return with_bounds(window.value, window.start.timestamp(), window.end.timestamp())


def draw_inputs(random, seed):
    """Return the events in each file of each input that the job reads."""
    names = ["", "second"] if "second" in kinds_in(draw_program(seed)[1]) else [""]
    inputs = {name: [[] for _ in range(random.choice([1, 1, 3]))] for name in names}
    for n in range(random.choice([0, 1, 60, 60, 120, 120, 120, 120])):
        time = n - 20 - random.choice([0, 0, 0, 1, 3, 9, 30])
        event = {"t": time, "u": random.choice("abcde"), "n": random.randrange(9)}
        random.choice(inputs[random.choice(names)]).append(event)
    return inputs


def as_answer(results, late):
    return Counter(map(json.dumps, results)), Counter(json.dumps(each["record"]) for each in late)


def check_random_job(solution, seed):
    """Run a random job with random faults, compare it with the plain answer, and return what the run covered."""
    from grading.lab5_streaming.own_job.simulated import cluster_for, draw_crashes, run_to_end
    from grading.lab5_streaming.own_job.stages import Settings

    random = Random(seed)
    inputs = draw_inputs(random, seed)
    files = {name: tuple(f"in{name}{n}" for n in range(len(inputs[name]))) for name in inputs}
    store = {}
    for name in inputs:
        for file, events in zip(files[name], inputs[name], strict=True):
            store[file] = "\n".join(map(json.dumps, events)).encode()
    settings = Settings(
        job=JobFile(__name__),
        files=files,
        batch=random.choice([1, 2, 5, 9, 30]),
        pace=10 * MS,
        checkpoint_pause=random.choice([0, 30 * MS]),
        seed=seed,
    )
    covered = Counter(set(kinds_in(draw_program(seed)[1])))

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
    results, late = plain_answer(seed, inputs)
    assert as_answer(output["results.jsonl"], output["late.jsonl"]) == (results, late), seed
    return covered + Counter(
        results=len(results), late=len(late), crashes=simulation.tally["crash"]
    )
