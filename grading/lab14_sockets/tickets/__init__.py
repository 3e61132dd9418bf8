"""Part 14A: a kiosk and a ticket office that survive lost replies."""

from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from grading.lab14_sockets import failure_models
from grading.lab14_sockets.shared.judges import answers_within, replied
from grading.lab14_sockets.tickets import judges
from grading.lab14_sockets.tickets.cluster import KIOSKS, PATIENCE, cluster
from grading.lab14_sockets.tickets.generate import generate
from grading.lab14_sockets.tickets.schedules import SCHEDULES

PART = Part(
    code="A",
    title="Requests that survive lost replies",
    page="labs/lab14.md",
    modules=("office", "kiosk"),
    has_scripts=True,
    has_free_design=True,
    cluster=cluster,
    targets=("office", *KIOSKS),
    failure_model=failure_models.TICKETS,
    schedules=SCHEDULES,
    generate=generate,
    runs=56,
    record=RECORD_MESSAGES,
    promises=(
        Promise(
            "SK-S1",
            "The office must fill each order only once, with the next free seats.",
            6,
            "a-requirements",
            judge=all_of(judges.is_well_formed, judges.fills_once),
            needs=(replied("office", "first"),),
        ),
        Promise(
            "SK-S2",
            "A kiosk must turn each purchase into one order, and reply with that order's seats.",
            8,
            "a-requirements",
            judge=all_of(judges.is_well_formed, judges.orders_once, judges.passes_seats_on),
            needs=(replied("kiosk", "first"),),
        ),
        Promise(
            "SK-L1",
            "Every request must be answered within 5 seconds once the faults have ended.",
            6,
            "a-requirements",
            judge=all_of(judges.is_well_formed, answers_within(PATIENCE), judges.keeps_retrying),
        ),
    ),
)
