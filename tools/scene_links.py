"""Replaces the marks of scenes in a page by links to the workbench, or by commands if the site has none.

``<!-- scene LAB NAME -->`` offers a scene. ``<!-- scene LAB NAME PROGRAM -->`` lists one program's advice.
"""

import re
from html import escape
from urllib.parse import urlencode

from distlab.cli.play.scenes import Program, scenes_of
from distlab.course.assignments.loading import load_lab
from distlab.grade.loading.withholding import withholding
from distlab.grade.project.layout import NoSuchThing, lab_argument, lab_names, root
from distlab.grade.project.released import selected_parts

PLAYGROUND = "<!-- playground -->"
_SCENE = re.compile(r"(?<!`)<!-- scene (\w+) (\w+)(?: (\S+))? -->")


def with_scenes(markdown: str, page: str, has_workbench: bool) -> str:
    """Return the page with its scenes. A scene is omitted while the release withholds solutions of its lab."""
    address = f"{'../' * page.count('/')}workbench/playground.html" if has_workbench else ""
    if PLAYGROUND in markdown and "lab2_log" in lab_names():
        text = _offer("Break a running Raft cluster", address, "LAB=2 SCENE=raft")
        if embargo := withholding(load_lab("lab2_log")).of_lab():
            text = escape(f"The Raft playground becomes available with {embargo}.")
        markdown = markdown.replace(PLAYGROUND, f"<p>{text}</p>")
    return _SCENE.sub(lambda mark: _scene(mark[1], mark[2], mark[3], address), markdown)


def _scene(lab_name: str, name: str, program: str | None, playground: str) -> str:
    if selected_parts(root()) is not None and lab_name not in lab_names():
        return ""
    lab = load_lab(lab_name)
    if embargo := withholding(lab).of_lab():
        return (
            f"<p>This scene becomes available with {escape(str(embargo))}.</p>" if program else ""
        )
    scenes = scenes_of(lab.name)
    if name not in scenes:
        raise NoSuchThing("scene", name, list(scenes))
    scene = scenes[name]
    if program and program not in scene.programs:
        raise NoSuchThing("program", program, list(scene.programs))
    query = {"part": f"{lab.number}{scene.part}", "scene": name}
    command = f"LAB={lab_argument(lab.name)} SCENE={name}"
    if program and program != next(iter(scene.programs)):
        query["solution"] = program
        command += f" SOLUTION={program}"
    address = playground and f"{playground}?{urlencode(query)}"
    if lab.part(scene.part).has_scripts:  # a browser cannot run them
        address = ""
    if program:
        return _experiment(scene.programs[program], address, command)
    return f"<p>Try it: {_offer(scene.title, address, command)}.</p>"


def _offer(title: str, address: str, command: str) -> str:
    text = _link(title, address)
    return text if address else f"{text}, with <code>make play {command}</code>"


def _experiment(program: Program, address: str, command: str) -> str:
    sentences = re.split(r"(?<=[.?]) ", program.advice)
    steps = "".join(f"<li>{escape(sentence)}</li>" for sentence in sentences)
    title = _link(program.title, address)
    return f"<p><b>{title}</b></p>\n\n<ul>{steps}</ul>\n\n`make play {command}`"


def _link(text: str, address: str) -> str:
    return (
        f'<a target="_top" href="{escape(address)}">{escape(text)}</a>' if address else escape(text)
    )
