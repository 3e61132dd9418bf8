"""Known bugs of part 9F1."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.grade.mutants import Mutants
from labs.lab9_store.drain import JOURNAL, Drainer
from labs.lab9_store.fleet import FLEET, StartDrain, State, Status, StopDrain, Survey

mutant = Mutants("F1")


@mutant("OP-S6", source="opensearch-k8s-operator #1471")
class TrustsSurveyAfterCommand(Drainer):
    """The drainer decides from a survey that does not show its last command yet, and takes a second replica down."""

    def _is_command_pending(self, survey):
        return False


@mutant("OP-S6")
class CountsStartingMachineAsUp(Drainer):
    """The drainer proceeds as soon as it has released a machine, without waiting for that machine to start."""

    def _degraded_groups(self, machine, survey):
        machines = tuple(
            replace(other, is_up=True) if other.last_drain and not other.is_held else other
            for other in survey.machines
        )
        return super()._degraded_groups(machine, replace(survey, machines=machines))


@mutant("OP-S6")
class ChecksOnlyFirstGroup(Drainer):
    """The drainer checks only one of the groups that have a replica on the machine."""

    def _degraded_groups(self, machine, survey):
        return [g for g in super()._degraded_groups(machine, survey) if g == machine.groups[0]]


@mutant("OP-S6")
class ForgetsCommandInRestart(Drainer):
    """The drainer keeps its last command only in memory, so after a restart it overlooks a command in flight."""

    def _take_down(self, command):
        self.last_command = command
        self.send(FLEET, command)


@mutant("OP-S6")
class ForgetsCommandOfStoppedDrain(Drainer):
    """The drainer waits only for commands of the current drain, although that of a stopped one may be in flight."""

    def _is_command_pending(self, survey):
        command = self.last_command
        return command and command.drain in self.active and super()._is_command_pending(survey)


@mutant("OP-S6")
class AcceptsOldSurvey(Drainer):
    """The drainer forgets a command once a survey shows its effect, and then acts on an older survey."""

    def on_survey(self, survey: Survey, sender):
        if not self._is_command_pending(survey):
            self.last_command = None
        super().on_survey(survey, sender)


@mutant("OP-S7", source="Google's Diskerase incident (Site Reliability Engineering)")
class EmptySelectionMeansAll(Drainer):
    """The drainer interprets an empty selection as all machines."""

    def on_start_drain(self, request: StartDrain, sender):
        if not request.machines and request.drain not in self.statuses:
            self._persist(StartDrain(request.drain, tuple(f"m{n}" for n in range(1, 7))))
        super().on_start_drain(request, sender)


@mutant("OP-S7", source="Amazon S3 outage, February 2017")
class AcceptsAnySize(Drainer):
    """The drainer has no upper limit, so one mistyped command removes far more machines than intended."""

    def _is_valid(self, machines):
        return bool(machines)


@mutant("OP-S7")
class IgnoresStopOfUnknownDrain(Drainer):
    """The drainer acknowledges a stop that overtook its start without recording it, and later runs the drain."""

    def on_stop_drain(self, request: StopDrain, sender):
        if request.drain in self.statuses:
            super().on_stop_drain(request, sender)
        else:
            self.send(sender, Status(request.drain, State.STOPPED))


@mutant("OP-S7")
class AcknowledgesStopBeforeSync(Drainer):
    """The drainer does not sync the record of a stop, so the drain resumes after a power failure."""

    def _persist(self, record):
        if isinstance(record, Status) and record.state == State.STOPPED:
            self.disk.append(JOURNAL, record)
            self._apply(record)
        else:
            super()._persist(record)


@mutant("OP-S7")
class DuplicateStartResumesDrain(Drainer):
    """The drainer treats every start of a drain that is not running as new, so a duplicate undoes a stop."""

    def on_start_drain(self, request: StartDrain, sender):
        if request.drain not in self.active:
            self.statuses.pop(request.drain, None)
        super().on_start_drain(request, sender)


@mutant("OP-L2")
class WaitsForLostCommand(Drainer):
    """The drainer never treats a command as expired, so one lost message stalls the drain forever."""

    def _is_command_pending(self, survey):
        return super()._is_command_pending(replace(survey, time=0))


@mutant("OP-L2")
class LeavesMachineHeldAfterStop(Drainer):
    """The drainer releases machines only while a drain is running, so a stop leaves a replica down."""

    def _release_held(self, survey):
        if self.active:
            super()._release_held(survey)


@mutant("OP-L2")
class BlockedByAnyFailure(Drainer):
    """The drainer waits for every machine of the fleet, including those that share no group with the selection."""

    def _degraded_groups(self, machine, survey):
        return [
            other.groups[0] for other in survey.machines if other != machine and not other.is_up
        ]


@mutant("OP-L2")
class HidesThatItIsBlocked(Drainer):
    """The drainer reports a blocked drain as running, so the operator cannot tell which group needs repair."""

    def _advance(self, drain, survey):
        super()._advance(drain, survey)
        if drain in self.active:
            self.statuses[drain] = Status(drain, State.RUNNING)


@mutant("OP-L2")
class NamesGroupOfFailedMachine(Drainer):
    """The drainer names any group of the failed machine, even one that has no replica on the machine that waits."""

    def _degraded_groups(self, machine, survey):
        down = [other for other in survey.machines if other != machine and not other.is_up]
        neighbors = [other for other in down if set(other.groups) & set(machine.groups)]
        return [group for other in neighbors for group in other.groups]


@mutant("OP-L2")
class KeepsFirstBlockingGroup(Drainer):
    """The drainer does not update the group of a blocked drain, so it names a group that has recovered."""

    def _advance(self, drain, survey):
        before = self.statuses[drain]
        super()._advance(drain, survey)
        if before.state == self.statuses[drain].state == State.BLOCKED:
            self.statuses[drain] = before


@mutant("OP-S6")
class ExpiresCommandTooEarly(Drainer):
    """The drainer treats a command as expired at the last moment at which an agent still executes it."""

    def _is_command_pending(self, survey):
        return super()._is_command_pending(replace(survey, time=survey.time + 1))


@mutant("OP-S7")
class EarlyStopIsNotDurable(Drainer):
    """A stop that overtakes its start is kept only in memory, so the late start runs the drain after a restart."""

    def on_stop_drain(self, request: StopDrain, sender):
        self.statuses.setdefault(request.drain, Status(request.drain, State.STOPPED))
        super().on_stop_drain(request, sender)
