"""The promises and points of part 0A, in which a client and an echo server exchange checksummed frames."""

from distlab.grade.fault_kinds import FaultKind
from distlab.grade.lab import RECORD_MESSAGES, Part, Promise, all_of
from distlab.grade.unit_tests import unit_test
from grading.lab0_rpc import failure_models
from grading.lab0_rpc.frames import generate, judges, unit_tests
from grading.lab0_rpc.frames.cluster import cluster
from grading.lab0_rpc.frames.schedules import SCHEDULES
from grading.lab0_rpc.frames.steps import STEPS

PARTS = (
    Part(
        code="A",
        title="Frames",
        page="labs/lab0.md#part-0a-frames",
        modules=("framing", "echo"),
        cluster=cluster,
        failure_model=failure_models.FRAMES,
        generate=generate.generate,
        schedules=SCHEDULES,
        steps=STEPS,
        faults=frozenset((FaultKind.MESSAGES,)),
        runs=200,
        smaller=generate.SMALLER,
        record=RECORD_MESSAGES,
        promises=(
            Promise(
                "RPC-S1",
                "A frame (a message as sent on the network) must hold a CRC-32C checksum, a length, "
                "an ID and a body. The checksum must detect small corruptions.",
                4,
                unit_tests=(
                    unit_test(
                        "crc32c() returns the test values of RFC 3720", unit_tests.crc_values
                    ),
                    unit_test("seal() produces the specified byte layout", unit_tests.layout),
                    unit_test("unseal() returns the frame that was sealed", unit_tests.round_trip),
                    unit_test("unseal() rejects corrupted frames", unit_tests.damage),
                    unit_test("unseal() rejects a wrong length field", unit_tests.wrong_length),
                    unit_test(
                        "unseal() rejects arbitrary bytes without raising", unit_tests.hostile_bytes
                    ),
                ),
            ),
            Promise(
                "OP-S3",
                "Corrupted data must never reach the application.",
                5,
                judge=judges.no_damaged_byte,
                needs=(judges.DAMAGED_QUERY, judges.DAMAGED_RESPONSE, judges.SWAPPED_WORDS),
            ),
            Promise(
                "RPC-S2",
                "Each response must be matched to the query that it answers.",
                3,
                judge=all_of(judges.answers_find_their_questions, judges.ids_are_new),
                needs=(judges.OVERTAKEN, judges.ANSWERED_TWICE),
            ),
            Promise(
                "RPC-L1",
                "A query must be sent once and, unless a packet is lost or corrupted, must get one "
                "response.",
                3,
                judge=judges.whole_packets_work,
                needs=(judges.LOST, judges.LEFT_OPEN),
            ),
        ),
    ),
)
