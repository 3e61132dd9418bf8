"""Generates questions about a student's own program, with their keys, for an oral check-off.

A *step* is one call of a handler. :mod:`.observer` records the steps of a run, :mod:`.exhibits` decides what a reader
must see to work one out, :mod:`.change_search` finds changes that break a promise, :mod:`.divergence` compares our
solutions' answers, and :mod:`.questions` chooses the questions. :mod:`.child` does this for one submission,
:mod:`.sheets` for a class, and :mod:`.pages` formats the result.
"""
