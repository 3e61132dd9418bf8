"""The given client of parts 4A and 4B."""

from distlab.core import Address
from distlab.core.solo import Solo
from labs.lab4_transactions import twophase as m
from labs.lab4_transactions.teller import Teller
from tests.labs.solutions import sent


def test_a_restarted_teller_ignores_a_reply_to_its_previous_incarnation() -> None:
    teller = Solo(Teller, m.TellerConfig((Address("tm1"),)), "ap1")
    (old,) = sent(teller.call(m.Transact(()))[1], m.Begin)
    teller.crash()
    teller.start()
    (new,) = sent(teller.call(m.Transact(()))[1], m.Begin)
    first, second = (m.Txn(Address("tm1"), 1, number) for number in (1, 2))
    assert sent(teller.deliver(m.Began(old.request, first), "tm1")) == []
    assert sent(teller.deliver(m.Began(new.request, second), "tm1")) == [m.Execute(second, ())]
