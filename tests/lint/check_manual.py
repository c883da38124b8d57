"""The README is short and lists every page of docs/. Relative links in Markdown files lead to a file and a heading."""

import re
from collections import Counter
from urllib.parse import unquote

from common import ROOT, Complaints, files, name_of

README = ROOT / "README.md"
MAX_README_LINES = 120
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)")


def prose_lines(page):
    """Yields (line number, line) for the lines outside fenced code blocks."""
    fenced = False
    for number, line in enumerate(page.read_text().splitlines(), 1):
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


def anchors(page):
    """The anchors that GitHub gives to the headings of a page."""
    found, seen = set(), Counter()
    for _, line in prose_lines(page):
        if heading := re.match(r"#+ +(.*\S)", line):
            anchor = re.sub(r"[^\w\- ]", "", LINK.sub("", heading[1]).lower()).replace(" ", "-")
            found.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
            seen[anchor] += 1
    return found


def relative_links(page):
    """Yields (line number, line, target file, anchor)."""
    for number, line in prose_lines(page):
        for link in LINK.findall(re.sub(r"`[^`]*`", "", line)):
            if not re.match(r"[a-z]+:", link):
                name, _, anchor = unquote(link).partition("#")
                yield number, line, (page.parent / name).resolve() if name else page, anchor


def main():
    complaints, pages = Complaints(), list(files(".md", under=None))
    length = len(README.read_text().splitlines())
    if length > MAX_README_LINES:
        complaints.add(README, length, f"more than {MAX_README_LINES} lines: move details to docs/")
    for page in pages:
        for number, _, target, anchor in relative_links(page):
            if not target.is_relative_to(ROOT) or not target.exists():
                complaints.add(page, number, f"links to {target.name}, which is not in the project at that path")
            elif anchor and target.suffix == ".md" and anchor not in anchors(target):
                complaints.add(page, number, f"links to #{anchor}, but {name_of(target)} has no such heading")
    in_table = {target for _, line, target, _ in relative_links(README) if line.startswith("|")}
    for page in pages:
        if name_of(page).startswith("docs/") and page not in in_table:
            complaints.add(page, 1, "is missing from the README's table of pages")
    complaints.exit(f"{len(pages)} pages")


main()
