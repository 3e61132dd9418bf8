"""The cluster of part 14E. A scenario has one call, which is the job."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from msgspec.structs import replace

from distlab.core import SECOND
from distlab.core.cluster import Cluster, Member
from distlab.grade.lab import Solution, Stage
from distlab.grade.scenario import Call, Scenario
from distlab.grade.schedules import call
from distlab.grade.stability import quiet_from
from distlab.hosted import Invoke, program
from distlab.hosted.labs import introduced, provided, script
from grading.lab14_sockets.shared.cluster import GIVEN, PORT, Endpoints, simulated

WORKERS = ("worker1", "worker2", "worker3")
PATIENCE = 20 * SECOND
STORE_PORT = PORT + 2


def job(texts: Sequence[str], reducers: int, at: int = 0) -> Call:
    """The inputs' names have no numbers, so that a program cannot take a task's number from them."""
    inputs = {f"in/{chr(ord('a') + n)}": text for n, text in enumerate(texts)}
    endpoints = simulated("coordinator", PORT), simulated("store", STORE_PORT)
    return call(at, "client", "Invoke", function="run", arguments=[*endpoints, inputs, reducers])


def members(
    solution: Solution, endpoint: Endpoints, application: Mapping[str, Path], workers: int = 3
) -> dict[str, Member]:
    """Return all members but the client. ``application`` has ``mr_app`` and the modules that it imports."""
    modules = {"mr_files": GIVEN / "mr_files.py", **application}
    front, back = endpoint("coordinator", PORT), endpoint("coordinator", PORT + 1)
    store = endpoint("store", STORE_PORT)
    worker = script(solution, "mr_worker", back, store, modules=modules)
    return {
        "coordinator": script(solution, "mr_coordinator", front, back, store, modules=modules),
        **dict.fromkeys(WORKERS[:workers], worker),
        "store": provided(program(GIVEN / "mr_store.py", store)),
    }


def cluster(solution: Solution, scenario: Scenario) -> Stage:
    application = {"mr_app": Path(__file__).with_name("application.py")}
    found = members(solution, simulated, application, scenario.shape.get("workers", 3))
    found["client"] = provided(program(GIVEN / "mr_job.py", main=False))
    return Stage(
        cluster=introduced(Cluster(found)),
        operations=(Invoke,),
        # A delayed message may arrive some seconds after the plan has healed.
        until=quiet_from(scenario) + PATIENCE + 10 * SECOND,
        # A late worker needs this long to finish its task, and to spoil an output.
        settle=1500_000,
        outlasts_message_faults=True,
    )


def smaller_jobs(scenario: Scenario) -> Iterator[Scenario]:
    for asked in scenario.calls:
        *endpoints, inputs, reducers = asked.arguments["arguments"]
        for dropped in inputs if len(inputs) > 1 else ():
            fewer = {name: text for name, text in inputs.items() if name != dropped}
            arguments = {**asked.arguments, "arguments": [*endpoints, fewer, reducers]}
            yield replace(scenario, calls=(replace(asked, arguments=arguments),))
