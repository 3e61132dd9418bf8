"""Signed leases: an application carries the RM's permission to a node, and cannot forge it (part 3A).

The AM brings a lease from the RM to the NM, and could write another number into it on the way. So the
RM signs what it grants: with HMAC-SHA-256 (RFC 2104) over the lease's encoding, under a key that only
the RM and the NMs have. Equal leases have equal encodings, so the NM need not ask the RM.

No state lives here: whether a lease was used or taken back is for the NM to remember.
"""

from __future__ import annotations

import hmac

from distlab.core.codec import encode
from labs.lab3_scheduler.cluster import (
    BAD_SIGNATURE,
    EXPIRED,
    OLD_EPOCH,
    OLD_LIFE,
    WRONG_NODE,
    Lease,
    SignedLease,
)


def sign(key: bytes, lease: Lease) -> SignedLease:
    """The lease, with the RM's signature."""
    # BEGIN SOLUTION 3A: HMAC-SHA-256 of the encoded lease, under the key
    return SignedLease(lease, hmac.digest(key, encode(lease), "sha256"))
    # END SOLUTION


def fault(signed: SignedLease, key: bytes, node: str, life: int, epoch: int, time: int) -> str:
    """The code for which this incarnation of this node refuses a lease; empty if the lease is valid.

    ``epoch`` is the newest life of the RM that the node knows, ``time`` the RM's steady clock. Of several
    faults the first counts: ``BAD_SIGNATURE``, ``WRONG_NODE``, ``OLD_LIFE``, ``OLD_EPOCH``, ``EXPIRED``.
    """
    # BEGIN SOLUTION 3A: nothing in a lease means anything before its signature is checked
    lease = signed.lease
    if not hmac.compare_digest(sign(key, lease).mac, signed.mac):
        return BAD_SIGNATURE
    if lease.node != node:
        return WRONG_NODE
    if lease.life != life:
        return OLD_LIFE
    if lease.epoch < epoch:
        return OLD_EPOCH
    if time >= lease.expiry:
        return EXPIRED
    return ""
    # END SOLUTION
