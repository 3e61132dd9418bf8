"""The narrators of lab 4, which explain failures with balances, locks and transaction states."""

from grading.lab4_transactions.narrators.log_transactions import LogTransactions
from grading.lab4_transactions.narrators.messaging import Outbox, TransactionalMessages
from grading.lab4_transactions.narrators.reservations import Saga, Tcc
from grading.lab4_transactions.narrators.two_phase import TwoPhaseCommit

NARRATORS = {
    "A": TwoPhaseCommit,
    "B": TwoPhaseCommit,
    "C": Tcc,
    "D": Saga,
    "E1": Outbox,
    "E2": TransactionalMessages,
    "E3": Tcc,
    "F2": LogTransactions,
    "F3": LogTransactions,
}
