"""Sandboxed grading: simulator and judges run in one process, the student's program in another, confined one.

Theory of operation. The *outside* is the grading process, which imports no line of the submission. It has *stand-ins*
instead (:mod:`~distlab.grade.sandbox.standins`), which simulator and judges use like the originals: node classes whose
handlers forward their events, modules whose functions are remote calls, and frozen Structs that mirror the student's
messages, timers and jobs. The *inside* (:mod:`~distlab.grade.sandbox.inside`) is a process that loads the submission
and hosts its nodes. It has no simulator: a node's *effects* are sent back in order, and the stand-in carries them out;
*questions*, such as a read of the disk, are answered while the handler waits::

    outside                        inside
       | -- request (an event) -----> |  runs the handler
       | <- effects, question ------- |  disk.read(...)
       | -- answer -----------------> |
       | <- effects, outcome -------- |  the handler has returned

One socket, strictly in turn. While it answers a question, the outside may send a request of its own (a crash closes a
job in mid-handler), which the inside serves first.

The rules.

1. All data from the inside is validated. Invalid data is an error of the submission
   (:class:`~distlab.grade.sandbox.errors.IsolationBroken`), never of distlab, and the inside is killed.
2. The outside decides time, order, randomness and verdicts. A stand-in acts only for the node whose handler runs. A
   node's ``random`` continues inside from the state that its stream has outside.
3. A run is the same as in one process: same events, same digest, same exceptions with the same lines.
4. The outside measures the inside's processor time. A program that does not return must write its stack, and is killed.

Not supported, and used by no lab: functions as arguments in calls of an exam; operators of objects that stay inside
(methods and attributes are supported); attributes of a module that change after its import; given files of other labs;
the state of nodes in a replay.

Only values are sent: numbers, text, bytes, containers, Structs and enumerations of given modules, and the student's own
Structs, by their description. Never pickle. :mod:`distlab.grade.sandbox.confine` is the sandbox.
"""
