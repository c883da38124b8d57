"""man_pages.py BIN_DIR MAN_DIR: writes the manual pages of sedge and sedged from what their --help prints.

The pages have no text of their own about commands or options, so they cannot differ from the programs.
"""

import os
import re
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

LISTS = ("Commands", "Arguments", "Options", "Global options")
SEDGED_SECTIONS = r""".SH FILES
.TP
.I /etc/sedge/sedge.toml
The configuration.
.TP
.I /var/lib/sedge
The default data directory.
.SH SIGNALS
SIGTERM and SIGINT make the node hand over leadership and stop.
SIGHUP reloads the log level.
.SH EXIT STATUS
.TP
0
Clean stop.
.TP
1
The node could not start or continue; the last log line says why.
.TP
2
The configuration is invalid.
.TP
74
A write or fsync failed; check the disk."""


@dataclass
class Help:
    """One command's --help."""

    words: list[str]
    summary: str
    usage: str
    lists: dict[str, list[tuple[str, str]]] = field(default_factory=dict)  # by title: terms and their descriptions
    notes: list[str] = field(default_factory=list)  # paragraphs, as they were printed
    examples: list[str] = field(default_factory=list)  # lines
    commands: list[Help] = field(default_factory=list)


def output_of(programs: Path, words: list[str]) -> str:
    command = [str(programs / words[0]), *words[1:]]
    environment = {name: value for name, value in os.environ.items() if not name.startswith("SEDGE_")}
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, encoding="utf-8", env=environment).stdout


def one_line(text: str) -> str:
    return " ".join(text.split())


def parse_entries(body: str) -> list[tuple[str, str]]:
    """A term begins in column 2, or in 6 if it has no short option. Two spaces or a new line end it."""
    entries = []
    for entry in re.split(r"\n(?= {2}\S| {6}-)", body):
        term, *description = re.split(r"\s{2,}", entry.strip(), maxsplit=1)
        entries.append((term, one_line("".join(description))))
    return entries


def read_help(programs: Path, words: list[str]) -> Help:
    """The help of a command and of all commands below it."""
    summary, _, rest = output_of(programs, [*words, "--help"]).partition("Usage: ")
    usage, *paragraphs = re.split(r"\n\n+", rest.strip())
    parsed = Help(words, one_line(summary).removeprefix(f"{words[0]}: "), usage)
    for paragraph in paragraphs:
        title, _, body = paragraph.partition(":\n")
        if title in LISTS:
            parsed.lists[title] = parse_entries(body)
        elif title == "Examples":
            parsed.examples += [line.removeprefix("  ") for line in body.splitlines()]
        elif paragraph.startswith("Example: "):
            parsed.examples.append(one_line(paragraph.removeprefix("Example: ")))
        else:
            parsed.notes.append(paragraph)
    if "Options" not in parsed.lists:
        sys.exit(f"man_pages.py: the help of `{' '.join(words)}` has an unknown layout")
    parsed.commands = [read_help(programs, [*words, name]) for name, _ in parsed.lists.get("Commands", [])]
    return parsed


def roff(text: str) -> str:
    """Text that is shown as it is, so that a reader can paste it into a shell."""
    escapes = {"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga", "~": r"\(ti", "^": r"\(ha", '"': r"\(dq"}
    escaped = "".join(escapes.get(char, char if char.isascii() else f"\\[u{ord(char):04X}]") for char in text)
    return r"\&" + escaped if escaped.startswith(".") else escaped


def literal(lines: list[str]) -> list[str]:
    return [".RS 4", ".EX", *map(roff, lines), ".EE", ".RE"]


def entries(items: list[tuple[str, str]]) -> list[str]:
    return [line for term, text in items for line in (".TP", rf"\fB{roff(term)}\fR", roff(text))]


def notes(command: Help) -> list[str]:
    """The help wraps a note's lines, except those that are indented."""
    lines = []
    for paragraph in command.notes:
        lines.append(".PP")
        for block in re.findall(r"(?:^ .*\n?)+|^\S.*", paragraph, re.MULTILINE):
            is_literal = block.startswith(" ")
            lines += literal([line.removeprefix("  ") for line in block.splitlines()]) if is_literal else [roff(block)]
    return lines


def sentence(text: str) -> str:
    return roff(text[0].upper() + text[1:].removesuffix(".") + ".")


def own_entries(command: Help) -> list[tuple[str, str]]:
    return command.lists.get("Arguments", []) + command.lists["Options"]


def subsections(command: Help) -> list[str]:
    lines = []
    for each in command.commands:
        lines += [f".SS {roff(each.usage)}", sentence(each.summary)]
        lines += entries([entry for entry in own_entries(each) if not entry[0].endswith("--help")]) + notes(each)
        lines += [".PP", "Example:", *literal(each.examples)] if each.examples else []
        lines += subsections(each)
    return lines


def section(title: str, lines: list[str]) -> list[str]:
    return [f".SH {title}", *lines] if lines else []


def page(command: Help, number: int, version: str, more: list[str], see_also: list[str]) -> str:
    name = "-".join(command.words)
    date = time.strftime("%Y-%m-%d", time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))))
    if len(command.words) == 1:  # each of its commands has a page
        commands = entries([(f"{name}-{each.words[-1]}(1)", each.summary) for each in command.commands])
    else:
        commands = subsections(command)
    purpose = command.summary.split(". ")[0].removesuffix(".")
    lines = [f'.TH {roff(name.upper())} {number} {date} "{version}" "Sedge manual"', ".nr HY 0", ".nh", ".ad l"]
    lines += section("NAME", [rf"{roff(name)} \- {roff(purpose[0].lower() + purpose[1:])}"])
    lines += section("SYNOPSIS", [rf"\fB{roff(command.usage)}\fR"])
    lines += section("DESCRIPTION", [sentence(command.summary), *notes(command)])
    lines += section("COMMANDS", commands)
    lines += section("OPTIONS", entries(own_entries(command)))
    lines += section("GLOBAL OPTIONS", entries(command.lists.get("Global options", [])))
    lines += section("EXAMPLES", literal(command.examples) if command.examples else [])
    lines += more
    lines += section("SEE ALSO", [roff(", ".join(see_also)), ".PP", r"The manual in \fI/usr/share/doc/sedge\fR."])
    return "\n".join(lines) + "\n"


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: man_pages.py BIN_DIR MAN_DIR")
    programs, folder = (Path(argument).resolve() for argument in sys.argv[1:])
    version = output_of(programs, ["sedge", "--version"]).strip()
    sedge = read_help(programs, ["sedge"])
    pages = {
        "man1/sedge.1": page(sedge, 1, version, [], ["sedged(8)"]),
        "man8/sedged.8": page(read_help(programs, ["sedged"]), 8, version, [SEDGED_SECTIONS], ["sedge(1)"]),
    }
    for command in sedge.commands:
        pages[f"man1/{'-'.join(command.words)}.1"] = page(command, 1, version, [], ["sedge(1)", "sedged(8)"])
    for name, text in pages.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


if __name__ == "__main__":
    main()
