"""The failure model of each part of lab 11."""

from distlab.grade.failure_model import UNRELIABLE_NETWORK, Calls, FailureModel, crashes, pauses


def _model(services: str, calls: Calls) -> FailureModel:
    return FailureModel(*UNRELIABLE_NETWORK, crashes(services), pauses(services), calls=[calls])


SHOP = _model("* !shop", Calls("Pay Refund PayOut"))
BANK = _model("gateway bank", Calls("ChargeCard"))
