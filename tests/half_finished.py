"""Projects in which a student has finished some parts, and has left the stubs of the others as they were."""

import shutil

from distlab.course.publish.skeleton import derive, without_markers
from distlab.course.teaching.route import efforts
from distlab.grade.solution import lab_names, load_definition, root, solutions_folder


def with_prerequisites(name):
    """Return the part, such as ``1C``, and all parts that it builds on."""
    known = efforts()
    found = [name]
    for each in found:
        found += [other for other in known[each].after if other not in found]
    return found


def project_with(folder, names):
    """Create a project in which only the blocks of these parts are filled in, from the reference."""
    shutil.copytree(root() / "labs", folder / "labs")
    for shared in ("grading", "solutions"):
        (folder / shared).symlink_to(root() / shared)
    numbers = {name.rstrip("0123456789")[:-1] for name in names}
    for lab_name in lab_names():
        if lab_name.partition("_")[0].removeprefix("lab") not in numbers:
            continue
        lab = load_definition(lab_name)
        solved = [part.code for part in lab.parts if lab.name_of(part) in names]
        for file in (solutions_folder(lab.name) / "reference").glob("*.py"):
            text = without_markers(derive(file.read_text(), solved=solved))
            (folder / "labs" / lab.name / file.name).write_text(text)
    return folder
