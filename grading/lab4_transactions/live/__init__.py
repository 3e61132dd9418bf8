"""Runs lab 4 with real databases: SQLite, and PostgreSQL if a private server can be started.

In ``make live LAB=4``, two applications transfer money between SQLite (rm1) and PostgreSQL (rm2), which uses
PREPARE TRANSACTION. Without PostgreSQL, rm2 uses a second SQLite file. The run kills the coordinator after its
commit point, each gateway after a yes vote, and the PostgreSQL server after a PREPARE TRANSACTION. Finally, it
reads the balances and the in-doubt transactions from both databases.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path
from random import Random
from typing import Any, Final

from distlab.check import Verdict, broken, kept
from distlab.core import MS, SECOND, Address, EnvironmentFault, Operation
from distlab.core.cluster import Cluster, Member
from distlab.faults import Crash, Doing, Fault, Noise, Survival
from distlab.grade.lab import Run
from distlab.grade.live import Judged, LiveStage, NotFit, killed
from distlab.grade.solution import Solution
from distlab.live import lockable_folder
from grading.lab4_transactions import LAB
from grading.lab4_transactions.live import postgres
from grading.lab4_transactions.live.status import TxnStatus
from grading.lab4_transactions.twophase.cluster import OPENING, accounts, names
from grading.lab4_transactions.twophase.judges import contents, outcomes
from labs.lab4_transactions.databases import GatewayConfig, Shelf, Store, open_store
from labs.lab4_transactions.hosting import Dba, DbaConfig
from labs.lab4_transactions.teller import Teller
from labs.lab4_transactions.twophase import CoordinatorConfig, Step, TellerConfig, Transact

ROUNDS: Final = 15
SHAPE: Final[dict[str, Any]] = {"tms": 1, "rms": 2, "aps": 2, "is_over": True}
KILLS: Final[tuple[Fault, ...]] = (
    killed("tm1", "send", "Outcome", 3, 700 * MS),
    killed("rm1", "send", "Vote", 6, 500 * MS),
    killed("rm2", "send", "Vote", 15, 500 * MS),
)
KILL_SERVER: Final = Fault(Doing("rm2", "send", "Vote", n=10), Crash("pg", 700 * MS, Survival.ALL))
NOISE: Final = Noise(seed=1, delay=(1 * MS, 5 * MS), loss=0.02, duplicate=0.05)


def stage(solution: Solution, workspace: Path) -> LiveStage:
    """Return a stage with two applications, a coordinator, and two gateways that each have a database."""
    rms = names(SHAPE, "rm", 2)
    folder = lockable_folder(workspace.resolve())
    databases = {str(rm): f"sqlite:{folder / f'{rm}.db'}" for rm in rms}
    members: dict[str, Member] = {}
    kills, victims = KILLS, "tm1, rm1 and rm2"
    ask: Asking = holdings
    try:
        home = postgres.make()
    except (postgres.NoServer, OSError) as error:
        about = f"rm1 and rm2 use SQLite files; PostgreSQL is not available: {error}"
    else:
        databases["rm2"] = f"postgres:{postgres.place(home)}/postgres"
        members["pg"] = Member(postgres.Server, postgres.ServerConfig(str(home)), "database")
        kills, victims = (*KILLS, KILL_SERVER), "tm1, rm1, PostgreSQL's server (pg) and rm2"
        ask = _with_server(home, holdings)
        about = "rm1 uses an SQLite file, and rm2 uses PostgreSQL (PREPARE TRANSACTION)"
    everything = accounts(SHAPE)
    deadlocks = solution.module("deadlocks")
    gateway = solution.module("gateway").Gateway
    # Real databases on a busy machine are slower than simulated disks, so the timeouts are five times as long.
    members["tm1"] = Member(
        solution.module("coordinator").Coordinator,
        CoordinatorConfig(rms, retry=300 * MS, patience=3 * SECOND),
        "coordinator",
    )
    for rm in rms:
        own = tuple((n, OPENING) for n in everything if n.startswith(f"{rm}/"))
        config = GatewayConfig(
            own, databases[rm], lock_wait=1_500 * MS, idle=2 * SECOND, ask=500 * MS, tell=250 * MS
        )
        members[rm] = Member(gateway, config, "participant")
    members["detector"] = Member(deadlocks.Detector, deadlocks.DetectorConfig(), "detector")
    members["dba"] = Member(Dba, DbaConfig(), "dba")
    for ap in ("ap1", "ap2"):
        config_of = TellerConfig((Address("tm1"),), retry=400 * MS, patience=60 * SECOND)
        members[ap] = Member(Teller, config_of, "application")
    rounds = _rounds(everything)
    kinds = {rm: url.partition(":")[0] for rm, url in databases.items()}
    found: list[str] = []
    return LiveStage(
        about=[
            about,
            f"two applications run {sum(map(len, rounds))} transactions, using one coordinator",
        ],
        dangers=[
            f"{victims} will be killed (SIGKILL) one after another, each in the middle of a commit"
        ],
        cluster=Cluster(members),
        faults=kills,
        noise=NOISE,
        rounds=rounds,
        progress=TxnStatus(rounds, kinds, len(everything)),
        judge=lambda run: judged(run, found, ask(databases, found)),
        shape=SHAPE,
        keep=lambda run: found,
    )


def _rounds(everything: Sequence[str]) -> list[list[tuple[str, Operation]]]:
    random = Random(4)
    look = Transact(tuple(map(Step, everything)))
    rounds: list[list[tuple[str, Operation]]] = []
    for number in range(ROUNDS):
        asked: list[tuple[str, Operation]] = []
        for ap in ("ap1", "ap2"):
            source, target = random.sample(list(everything), 2)
            amount = random.choice([1, 5, 20])
            asked.append((ap, Transact((Step(source, -amount), Step(target, amount)))))
        rounds.append(asked)
        if number % 5 == 4:
            rounds[-1].append(("ap1", look))
    return [*rounds, [("ap1", look)]]


# -- the databases themselves -----------------------------------------------------------------------------------------

Asking = Callable[[dict[str, str], list[str]], Verdict]


def holdings(databases: dict[str, str], found: list[str]) -> Verdict:
    """Check the databases' balances and in-doubt transactions after the run, and add a summary to ``found``."""
    total, doubts, opening = 0, [], 2 * len(databases) * OPENING
    for rm, url in databases.items():
        store: Store = open_store(url, None, Shelf())  # type: ignore[arg-type]  # neither is a vault
        try:
            seen = store.read((f"{rm}/a", f"{rm}/b"))
            doubts += [f"{doubt.txn} at {rm}" for doubt in store.recover()]
        except EnvironmentFault as error:
            return broken(f"The grader could not read {rm}'s database after the run: {error}")
        total += sum(account.balance for account in seen.values())
        balances = ", ".join(f"{name} {account.balance}" for name, account in sorted(seen.items()))
        found.append(f"{rm} ({url.partition(':')[0]}) holds {balances}")
    found.append(f"total {total} of {opening}; in doubt: {', '.join(doubts) or 'none'}")
    if doubts:
        return broken(
            "A database still has an in-doubt transaction after the run.",
            expected="no in-doubt transactions",
            got=", ".join(doubts),
        )
    if total != opening:
        return broken(
            "Money was not conserved: the balances in the databases do not add up to the opening total.",
            expected=opening,
            got=total,
        )
    return kept()


def _with_server(home: Path, ask: Asking) -> Asking:
    """Wrap ``ask`` so that it first restarts the PostgreSQL server, which was killed along with the other nodes."""

    def asked(databases: dict[str, str], found: list[str]) -> Verdict:
        try:
            server = postgres.start(home)
        except postgres.NoServer as error:
            raise NotFit(
                f"the run cannot be judged, because this machine keeps PostgreSQL from restarting: {error}\n"
                "PART=a needs no database server"
            ) from None
        try:
            return ask(databases, found)
        finally:
            postgres.stop(server)

    return asked


def judged(run: Run, found: list[str], holds: Verdict) -> list[Judged]:
    """Judge atomic commit, locks, money and isolation. TX2-S2 is omitted, because the databases' syncs are not
    visible.
    """
    judges = {
        "TX2-S1": outcomes.one_outcome,
        "TX2-S3": outcomes.waits_in_doubt,
        "TX2-S4": lambda run: contents.money_stays(run) if holds.is_kept else holds,
        "TX2-I1": contents.isolated,
    }
    return [
        Judged(promise, judges[promise.code](run))
        for promise in LAB.part("A").promises
        if promise.code in judges
    ]
