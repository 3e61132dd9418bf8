"""The grader of lab 0, RPC over an unreliable network."""

from distlab.grade.lab import Lab
from distlab.grade.mutants import mutants_in, variants_in
from distlab.grade.project.system import System
from grading.lab0_rpc import calls, clocks, frames, tracing

LAB = Lab(
    number=0,
    name="lab0_rpc",
    title="RPC over an unreliable network",
    parts=(*frames.PARTS, *calls.PARTS, *tracing.PARTS, *clocks.PARTS),
    mutants=mutants_in(__name__),
    variants=variants_in(__name__),
    system=System(runs_on_hosts=True),
)
