"""The steps of part 0A: the frames, then the two nodes, and then the network's faults."""

from distlab.grade.lab import Step

STEPS = (
    Step(
        "Bytes have a checksum",
        "step-checksum",
        ["framing.remainders", "framing.crc32c"],
        ["crc32c() returns the test values of RFC 3720"],
    ),
    Step(
        "Frames are encoded and verified",
        "step-frames",
        ["framing.seal", "framing.unseal"],
        [
            "seal() produces the specified byte layout",
            "unseal() returns the frame that was sealed",
            "unseal() rejects corrupted frames",
            "unseal() rejects a wrong length field",
        ],
    ),
    Step(
        "Each query gets its response",
        "step-echo",
        ["echo.Asker.on_ask", "echo.Asker.on_response", "echo.Echo.on_query"],
        [
            "no faults",
            "the same question is asked twice",
            "a non-ASCII question and an empty question",
            "long questions",
            "responses arrive out of order",
            "300 questions are asked concurrently",
        ],
    ),
    Step(
        "Faulty packets do no harm",
        "step-faulty-packets",
        ["echo.Asker.on_response", "echo.Echo.on_query"],
        [
            "two words of a query are swapped",
            "the first response is corrupted",
            "packets are truncated",
            "the first response is lost",
            "a duplicate response arrives late",
            "a query is duplicated",
            "a response takes eight seconds",
            "duplicate responses arrive up to 256 questions later",
        ],
    ),
)
