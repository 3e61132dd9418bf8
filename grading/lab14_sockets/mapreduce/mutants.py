"""Known bugs of part 14E."""

from distlab.grade.mutants import Mutants

mutants = Mutants("E")

COORDINATOR, WORKER = "mr_coordinator", "mr_worker"
OUTPUT = "publish(files, f\"out/{task['number']}\""

mutants.edit(
    "replies-once-all-is-assigned",
    COORDINATOR,
    "Ends the reduce phase when every task has a worker, and not when it is finished.",
    ("if not due_at:", 'if not due_at or ("reduce 0" in tasks and all(due_at.values())):'),
    breaks="SK-S8",
)
mutants.edit(
    "takes-a-late-map-for-a-reduce",
    COORDINATOR,
    "Ignores the phase of a report, so a late map completes the reduce with the same number.",
    (
        'due_at.pop(json.loads(body)["finished"], None)',
        'finished = json.loads(body)["finished"]\n'
        '        if "reduce 0" in tasks and all(due_at.values()):\n'
        '            finished = finished.replace("map", "reduce")\n'
        "        due_at.pop(finished, None)",
    ),
    breaks="SK-S8",
)
mutants.edit(
    "leaves-keys-unsorted",
    WORKER,
    "Writes the keys in the order in which it has met them.",
    ("sorted(groups)", "groups"),
    breaks="SK-S8",
)
mutants.edit(
    "skips-an-empty-output",
    WORKER,
    "Creates no output for a reducer without keys.",
    (OUTPUT, "lines and " + OUTPUT),
    breaks="SK-S8",
)
mutants.edit(
    "lists-files-by-a-short-suffix",
    WORKER,
    "Finds its shares by the end of their names, so reducer 1 also reads those of reducer 11.",
    ('for number in range(task["maps"]):', 'for name in files.names("mid/"):'),
    (
        "json.loads(files.read(f\"mid/{number}-{task['number']}\"))",
        'json.loads(files.read(name)) if name.endswith(str(task["number"])) else ()',
    ),
    breaks="SK-S8",
)
mutants.edit(
    "writes-an-output-in-place",
    WORKER,
    "Writes an output under its final name, where it is empty for a moment.",
    (OUTPUT, "files.write(f\"out/{task['number']}\""),
    breaks="SK-S9",
)
mutants.edit(
    "shares-a-temporary-name",
    WORKER,
    "Derives the temporary name from the task, so two attempts write to one file.",
    ("{uuid.uuid4().hex[:12]}", "{name}"),
    ("files.append(private, text)", "files.write(private, text)"),
    breaks="SK-S9",
)
mutants.edit(
    "deletes-its-shares",
    WORKER,
    "Removes the map outputs after a reduce, and takes a missing one for empty. A second attempt then loses keys.",
    (
        "json.loads(files.read(f\"mid/{number}-{task['number']}\"))",
        "json.loads(files.read(name)) if (name := f\"mid/{number}-{task['number']}\") in files.names(name) else ()",
    ),
    (
        '"".join(lines))',
        '"".join(lines))\n'
        '    for number in range(task["maps"]):\n'
        "        files.remove(f\"mid/{number}-{task['number']}\")",
    ),
    breaks="SK-S9",
)
mutants.edit(
    "keeps-an-expired-deadline",
    COORDINATOR,
    "Sets no new deadline when it repeats a task, so every idle worker gets that task.",
    ("due_at[name] = time", "due_at[name] = due_at[name] or time"),
    ("TIMEOUT = 2.5", "TIMEOUT = 2"),
    breaks="SK-C4",
)
mutants.edit(
    "runs-two-tasks-at-a-time",
    COORDINATOR,
    "Leaves a worker idle while tasks wait.",
    (
        "if due_at[name] <=",
        "if sum(due > time.monotonic() for due in due_at.values()) < 2 and due_at[name] <=",
    ),
    breaks="SK-C4",
)
mutants.edit(
    "never-repeats-a-reduce",
    COORDINATOR,
    "Has a timeout only for maps.",
    ("+ TIMEOUT", '+ (TIMEOUT if "map" in name else 1000)'),
    breaks="SK-L5",
)
mutants.edit(
    "waits-ten-seconds",
    COORDINATOR,
    "Has a much longer timeout than the handout's.",
    ("TIMEOUT = 2.5", "TIMEOUT = 10"),
    breaks="SK-L5",
)
mutants.edit(
    "leaves-when-there-is-no-task",
    WORKER,
    "Exits after two seconds without a task, although a dead worker's task may still come.",
    (
        "    while True:\n",
        "    for attempt in range(6):\n        if attempt == 5 and finished:\n            raise SystemExit\n",
    ),
    breaks="SK-L5",
)
mutants.edit(
    "bans-a-late-worker",
    COORDINATOR,
    "Never again gives a task to a worker that has missed a deadline, although it was only paused.",
    ("TIMEOUT = 2.5", "TIMEOUT = 2.5\nbusy_until = {}"),
    (
        "        name = min(",
        "        if busy_until.get(worker, 1e99) < time.monotonic():\n"
        "            continue\n"
        "        busy_until.pop(worker, None)\n"
        "        name = min(",
    ),
    ("due_at[name] = time", "due_at[name] = busy_until[worker] = time"),
    (
        "        if not due_at:\n",
        "        if not due_at:\n            busy_until.pop(worker, None)\n",
    ),
    breaks="SK-L5",
)
