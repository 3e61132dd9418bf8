"""Exams of part 2G, by promise; what they ask is in the modules beside this one."""

from __future__ import annotations

from distlab.grade.exams import exam
from grading.lab2_log.groups.exams import assignors, coordinators, members

EXAMS = {
    "CG-S1": (exam("everything goes to exactly one", assignors.exactly_once),),
    "CG-S5": (
        exam("Javadoc: range", assignors.javadoc_range),
        exam("Javadoc: round-robin", assignors.javadoc_round_robin),
        exam("Javadoc: sticky", assignors.javadoc_sticky),
        exam("KAFKA-7026", assignors.kafka_7026),
        exam("range cuts each topic", assignors.cuts_each_topic),
        exam("round-robin deals in order", assignors.deals_in_order),
        exam("sticky is balanced", assignors.balanced),
        exam("sticky moves little", assignors.moves_little),
    ),
    "CG-S4": (exam("who owns it lets go first", assignors.lets_go_first),),
    "CG-S1 G2": (
        exam("not before it is in the log", coordinators.not_before_the_log),
        exam("all leave, others come", coordinators.all_gone),
        exam("tools are answered", coordinators.tools),
        exam("what members say of themselves", coordinators.says_what_it_was_told),
        exam("a late word of the log", coordinators.a_late_word_of_the_log),
    ),
    "CG-S2": (
        exam("a zombie on the bench", coordinators.zombie),
        exam("last words", coordinators.last_words),
    ),
    "CG-S3 G2": (
        exam("echoes of commits", coordinators.echo),
        exam("a commit that is overtaken in one partition", coordinators.overtaken_in_part),
        exam("not before the log is read", coordinators.not_before_it_is_read),
        exam("what is not in the log yet", coordinators.only_what_is_in_the_log),
    ),
    "CG-L1": (
        exam("the leader dies between Join and Sync", coordinators.leader_dies),
        exam("a member does not join again", coordinators.does_not_come),
        exam("a member leaves in a rebalance", coordinators.leaves_in_a_rebalance),
        exam("a member dies with its coordinator", coordinators.dies_with_its_coordinator),
    ),
    "CG-L2": (
        exam("another coordinator goes on", coordinators.goes_on),
        exam("an echo of a JoinGroup", coordinators.echo_of_a_join),
        exam("a quiet group", coordinators.a_quiet_group),
    ),
    "CG-L4": (
        exam("whoever waits is not silent", coordinators.waits_patiently),
        exam("the answer to a JoinGroup is lost", coordinators.the_answer_is_lost),
        exam("who commits is not silent", coordinators.speaks_by_commits),
        exam("each has its own rebalance timeout", coordinators.each_its_own_time),
        exam("each has its own session timeout", coordinators.each_its_own_silence),
        exam("an echo of a JoinGroup in the next rebalance", coordinators.echo_while_it_works),
        exam("an echo of a LeaveGroup", coordinators.echo_of_a_farewell),
    ),
    "CG-S3": (exam("lag", members.lags),),
}
"""By promise; where two pieces have one of the same code, the second names its piece."""
