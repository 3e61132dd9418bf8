"""Part 14D: an auction that calls a majority of its notaries for many bids at once."""

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from grading.lab14_sockets import failure_models
from grading.lab14_sockets.bids import judges
from grading.lab14_sockets.bids.cluster import PATIENCE, cluster
from grading.lab14_sockets.bids.generate import generate
from grading.lab14_sockets.bids.schedules import SCHEDULES
from grading.lab14_sockets.shared.judges import answers_within, replied

PART = Part(
    code="D",
    title="Concurrent calls to a quorum",
    page="labs/lab14.md",
    modules=("auction",),
    has_scripts=True,
    has_free_design=True,
    cluster=cluster,
    targets=("auction",),
    failure_model=failure_models.BIDS,
    schedules=SCHEDULES,
    generate=generate,
    runs=33,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "SK-S6",
            "Bids must be decided as if one at a time.",
            9,
            "d-requirements",
            judge=all_of(judges.is_well_formed, judges.names_a_winner, judges.only_rises),
            needs=(replied("auction", "accepted"),),
        ),
        Promise(
            "SK-S7",
            "A reply must name only an amount that a majority of the notaries has recorded.",
            7,
            "d-requirements",
            judge=all_of(judges.is_well_formed, judges.has_receipts),
            needs=(replied("auction", "accepted"),),
        ),
        Promise(
            "SK-L4",
            "Every bid must be answered, and within 1 second if a majority of the notaries is well.",
            9,
            "d-requirements",
            judge=all_of(judges.is_well_formed, judges.is_prompt, answers_within(PATIENCE)),
        ),
        Promise(
            "SK-C3",
            "Retries must stop within 500 ms after the reply.",
            5,
            "d-requirements",
            judge=all_of(judges.is_well_formed, judges.stops_retrying),
            needs=(replied("auction", "accepted"),),
        ),
    ),
)
