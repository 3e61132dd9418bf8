"""Other correct programs for part 14E."""

from distlab.grade.mutants import Variants

variants = Variants("E")

variants.edit(
    "hasty-coordinator",
    "mr_coordinator",
    "Repeats a task after 2 seconds, begins with the last task, and exits after its reply.",
    ("TIMEOUT = 2.5", "TIMEOUT = 2"),
    ("min(due_at,", "min(reversed(due_at),"),
    (
        '{"done": True})',
        '{"done": True})\n    workers.close(linger=0)\n    client.close()\n'
        "    context.term()\n    return",
    ),
)
variants.edit(
    "patient-coordinator",
    "mr_coordinator",
    "Repeats a task after 3 seconds, and ignores a report that comes after its task's deadline.",
    ("TIMEOUT = 2.5", "TIMEOUT = 3"),
    (
        'due_at.pop(json.loads(body)["finished"], None)',
        'if due_at.get(finished := json.loads(body)["finished"], 0) > time.monotonic():\n'
        "            del due_at[finished]",
    ),
)
variants.edit(
    "line-by-line-worker",
    "mr_worker",
    "Fills a temporary file next to the output line by line, and keeps a file that another attempt has published.",
    ("tmp/{uuid", "{name}.{uuid"),
    (
        "files.append(private, text)\n    files.rename(private, name)",
        'files.write(private, "")\n'
        "    for line in text.splitlines(keepends=True):\n"
        "        files.append(private, line)\n"
        "    if name in files.names(name):\n"
        "        files.remove(private)\n"
        "    else:\n"
        "        files.rename(private, name)",
    ),
)
