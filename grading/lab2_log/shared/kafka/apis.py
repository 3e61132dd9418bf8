"""The layouts of the requests that the gateway serves, and Kafka's error codes. ``wire.py`` explains the notation.

The supported versions predate topic IDs and client-initiated epoch bumps (KIP-360), which the labs do not have.
The labs have no static members (KIP-345) either, so the field ``instance`` is ignored.
``tests/labs/test_lab2_kafka_wire.py`` compares each layout with Kafka's own definition.
"""

from __future__ import annotations

from msgspec import Struct

from grading.lab2_log.shared.kafka.wire import Layout, layout


class Api(Struct, frozen=True):
    name: str
    """The name of the method that handles this type of request."""
    versions: range
    request: Layout
    answer: Layout
    flexible_from: int


def _api(
    name: str, first: int, last: int, request: str, answer: str, flexible_from: int = 99
) -> Api:
    return Api(name, range(first, last + 1), layout(request), layout(answer), flexible_from)


HEADER = layout("key:i16 version:i16 correlation:i32 client:str?")
API_VERSIONS = 18

_MEMBER = "group:str generation:i32 member:str"
_PRODUCER = "transactional_id:str producer_id:i64 epoch:i16"
_ERRORS = "topics[name:str partitions[index:i32 error:i16]]"
_PARTITIONS = "topics[name:str partitions:i32*]"
_OFFSETS = "topics[name:str partitions[index:i32 offset:i64=-1 epoch:i32@5=-1 note:str error:i16]]"
_OMITTED = -(1 << 31)
"""The value that means that a response does not report authorized operations."""

APIS = {
    # As in Kafka 4, versions 0 to 2 are advertised but refused. Without them, older librdkafka does not compress.
    0: _api(
        "produce", 0, 8,
        "transactional_id:str?@3 acks:i16 timeout:i32 topics[name:str partitions[index:i32 records:bytes?]]",
        """topics[name:str partitions[index:i32 error:i16 offset:i64=-1 time:i64@2=-1 log_start:i64@5=-1
        errors[index:i32 message:str?]@8 message:str?@8]] throttle:i32@1""",
    ),
    1: _api(
        "fetch", 4, 12,
        """replica:i32 max_wait:i32 min_bytes:i32 max_bytes:i32 read_committed:i8 session:i32@7 epoch:i32@7
        topics[name:str partitions[index:i32 leader_epoch:i32@9 offset:i64 last_epoch:i32@12 log_start:i64@5
        max_bytes:i32]] forgotten[name:str partitions:i32*]@7 rack:str@11""",
        """throttle:i32 error:i16@7 session:i32@7 topics[name:str partitions[index:i32 error:i16 high_watermark:i64=-1
        stable:i64=-1 log_start:i64@5=-1 aborted[producer_id:i64 first_offset:i64] read_replica:i32@11=-1
        records:bytes]]""",
        flexible_from=12,
    ),
    2: _api(
        "list_offsets", 1, 5,
        "replica:i32 read_committed:i8@2 topics[name:str partitions[index:i32 leader_epoch:i32@4 time:i64]]",
        "throttle:i32@2 topics[name:str partitions[index:i32 error:i16 time:i64=-1 offset:i64=-1 epoch:i32@4=-1]]",
    ),
    3: _api(
        "metadata", 0, 9,
        "topics[name:str]? may_create:bool@4=1 with_cluster_operations:bool@8 with_topic_operations:bool@8",
        f"""throttle:i32@3 brokers[id:i32 host:str port:i32 rack:str?@1] cluster:str?@2 controller:i32@1
        topics[error:i16 name:str is_internal:bool@1
        partitions[error:i16 index:i32 leader:i32 epoch:i32@7=-1 replicas:i32* isr:i32* offline:i32*@5]
        operations:i32@8={_OMITTED}] operations:i32@8={_OMITTED}""",
        flexible_from=9,
    ),
    8: _api(
        "offset_commit", 2, 8,
        f"""{_MEMBER} instance:str?@7 retention:i64@2-4
        topics[name:str partitions[index:i32 offset:i64 epoch:i32@6 note:str?]]""",
        f"throttle:i32@3 {_ERRORS}",
        flexible_from=8,
    ),
    9: _api(
        "offset_fetch", 1, 8,
        f"group:str@0-7 {_PARTITIONS}?@0-7 groups[group:str {_PARTITIONS}?]@8 require_stable:bool@7",
        f"throttle:i32@3 {_OFFSETS}@0-7 error:i16@2-7 groups[group:str {_OFFSETS} error:i16]@8",
        flexible_from=6,
    ),
    10: _api(
        "find_coordinator", 0, 4,
        "key:str@0-3 of_transactions:i8@1 keys:str*@4",
        """throttle:i32@1 error:i16@0-3 message:str?@1-3 id:i32@0-3=-1 host:str@0-3 port:i32@0-3=-1
        coordinators[key:str id:i32 host:str port:i32 error:i16 message:str?]@4""",
        flexible_from=3,
    ),
    11: _api(
        "join_group", 0, 6,
        """group:str session_timeout:i32 rebalance_timeout:i32@1 member:str instance:str?@5 kind:str
        protocols[name:str data:bytes]""",
        """throttle:i32@2 error:i16 generation:i32=-1 protocol:str leader:str member:str
        members[member:str instance:str?@5 data:bytes]""",
        flexible_from=6,
    ),
    12: _api("heartbeat", 0, 4, f"{_MEMBER} instance:str?@3", "throttle:i32@1 error:i16", flexible_from=4),
    13: _api(
        "leave_group", 0, 4,
        "group:str member:str@0-2 members[member:str instance:str?]@3",
        "throttle:i32@1 error:i16 members[member:str instance:str? error:i16]@3",
        flexible_from=4,
    ),
    14: _api(
        "sync_group", 0, 4,
        f"{_MEMBER} instance:str?@3 members[member:str data:bytes]",
        "throttle:i32@1 error:i16 data:bytes",
        flexible_from=4,
    ),
    15: _api(
        "describe_groups", 0, 5,
        "groups:str* with_operations:bool@3",
        f"""throttle:i32@1 groups[error:i16 group:str state:str kind:str protocol:str
        members[member:str instance:str?@4 client:str host:str subscription:bytes assignment:bytes]
        operations:i32@3={_OMITTED}]""",
        flexible_from=5,
    ),
    16: _api(
        "list_groups", 0, 4,
        "states:str*@4",
        "throttle:i32@1 error:i16 groups[group:str kind:str state:str@4]",
        flexible_from=3,
    ),
    API_VERSIONS: _api(
        "api_versions", 0, 3,
        "software:str@3 release:str@3",
        "error:i16 apis[key:i16 first:i16 last:i16] throttle:i32@1",
        flexible_from=3,
    ),
    19: _api(
        "create_topics", 0, 4,
        """topics[name:str partitions:i32 replicas:i16 places[index:i32 brokers:i32*] configs[name:str value:str?]]
        timeout:i32 validate_only:bool@1""",
        "throttle:i32@2 topics[name:str error:i16 message:str?@1]",
    ),
    20: _api(
        "delete_topics", 0, 4,
        "topics:str* timeout:i32",
        "throttle:i32@1 topics[name:str error:i16]",
        flexible_from=4,
    ),
    22: _api(
        "init_producer_id", 0, 1,
        "transactional_id:str? timeout:i32",
        "throttle:i32 error:i16 producer_id:i64=-1 epoch:i16=-1",
    ),
    24: _api("add_partitions_to_txn", 0, 1, f"{_PRODUCER} {_PARTITIONS}", f"throttle:i32 {_ERRORS}"),
    25: _api("add_offsets_to_txn", 0, 1, f"{_PRODUCER} group:str", "throttle:i32 error:i16"),
    26: _api("end_txn", 0, 1, f"{_PRODUCER} commit:bool", "throttle:i32 error:i16"),
    28: _api(
        "txn_offset_commit", 0, 3,
        """transactional_id:str group:str producer_id:i64 epoch:i16 generation:i32@3=-1 member:str@3 instance:str?@3
        topics[name:str partitions[index:i32 offset:i64 epoch:i32@2 note:str?]]""",
        f"throttle:i32 {_ERRORS}",
        flexible_from=3,
    ),
    32: _api(
        "describe_configs", 1, 2,
        "resources[kind:i8 name:str keys:str*?] with_synonyms:bool",
        """throttle:i32 results[error:i16 message:str? kind:i8 name:str configs[name:str value:str? is_read_only:bool
        source:i8 is_sensitive:bool synonyms[name:str value:str? source:i8]]]""",
    ),
}  # fmt: skip
"""The supported request types, by API key."""

VERSION = layout("version:i16")
"""The version field that precedes a subscription or an assignment, which consumers exchange through the coordinator."""
SUBSCRIPTION = layout(
    "topics:str* user:bytes? owned[name:str partitions:i32*]@1 generation:i32@2=-1"
)
ASSIGNMENT = layout("topics[name:str partitions:i32*] user:bytes?")

_CODES = {
    "": 0, "OFFSET_OUT_OF_RANGE": 1, "CORRUPT_MESSAGE": 2, "UNKNOWN_TOPIC_OR_PARTITION": 3, "LEADER_NOT_AVAILABLE": 5,
    "NOT_LEADER_OR_FOLLOWER": 6, "REQUEST_TIMED_OUT": 7, "MESSAGE_TOO_LARGE": 10, "COORDINATOR_LOAD_IN_PROGRESS": 14,
    "COORDINATOR_NOT_AVAILABLE": 15, "NOT_COORDINATOR": 16, "INVALID_TOPIC_EXCEPTION": 17, "NOT_ENOUGH_REPLICAS": 19,
    "NOT_ENOUGH_REPLICAS_AFTER_APPEND": 20, "INVALID_REQUIRED_ACKS": 21, "ILLEGAL_GENERATION": 22,
    "INCONSISTENT_GROUP_PROTOCOL": 23, "INVALID_GROUP_ID": 24, "UNKNOWN_MEMBER_ID": 25, "INVALID_SESSION_TIMEOUT": 26,
    "REBALANCE_IN_PROGRESS": 27, "UNSUPPORTED_VERSION": 35, "TOPIC_ALREADY_EXISTS": 36, "INVALID_PARTITIONS": 37,
    "INVALID_REPLICATION_FACTOR": 38, "INVALID_CONFIG": 40, "INVALID_REQUEST": 42, "POLICY_VIOLATION": 44,
    "OUT_OF_ORDER_SEQUENCE_NUMBER": 45, "INVALID_PRODUCER_EPOCH": 47, "INVALID_TXN_STATE": 48,
    "INVALID_TRANSACTION_TIMEOUT": 50, "CONCURRENT_TRANSACTIONS": 51, "TRANSACTIONAL_ID_AUTHORIZATION_FAILED": 53,
    "KAFKA_STORAGE_ERROR": 56, "MEMBER_ID_REQUIRED": 79, "INVALID_RECORD": 87, "UNSTABLE_OFFSET_COMMIT": 88,
    "INVALID_REPLICA_ASSIGNMENT": 39, "UNSUPPORTED_COMPRESSION_TYPE": 76, "UNKNOWN_PRODUCER_ID": 59,
    # Kafka's own code for PRODUCER_FENCED exists only in later versions of the protocol.
    "PRODUCER_FENCED": 47,
}  # fmt: skip


def code(error: str) -> int:
    """Return Kafka's numeric code for an error, or -1 (UNKNOWN_SERVER_ERROR) if the error is not a known one."""
    return _CODES.get(error, -1)
