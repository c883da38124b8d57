"""The README is short, every page is listed, links lead somewhere, and the pages for users keep to their wording."""

import re
from collections import Counter
from urllib.parse import unquote

from common import ROOT, Complaints, files, name_of

README = ROOT / "README.md"
CONTENTS = ROOT / "docs/README.md"
MAX_README_LINES = 120
NAMED_PAGE = re.compile(r"\b(docs/[\w/-]+\.(?:md|png))(?:#([\w-]+))?")
URL = re.compile(r"https?://\S+")
# These files name the pages of earlier releases.
HISTORICAL = ("tests/compat/", "tests/lint/released_files.list")
LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)")
FOR_USERS = ("README.md", "docs/README.md", "docs/guide/", "docs/reference/")
# A bare 0.1 or 0.2 may be a figure, so the word before or after it identifies a release.
OLD_RELEASE = r"0\.[12](?![.,]?\d)"
BEFORE_A_RELEASE = r"releases?|versions?|sedge|runs?|needs?|than|since|before|under|from|for|of|to"
UNIT = r"\s*(?:%|(?:[mµn]?s|[KMG]?B|seconds?|times|of)\b)"
WORDING = (
    (r"\bwith(?:out)?\s+keys\b", 'call a node or mesh "secured" or "open", and say that records "have no key"'),
    (
        rf"\b(?:{BEFORE_A_RELEASE})\s+{OLD_RELEASE}(?!{UNIT})|\b{OLD_RELEASE}\s+(?:or\s+later|node|client|program)",
        "move remarks about earlier releases to the changelog",
    ),
)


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


def check_length(complaints):
    length = len(README.read_text().splitlines())
    if length > MAX_README_LINES:
        complaints.add(README, length, f"more than {MAX_README_LINES} lines: move details to docs/")


def check_links(complaints, pages):
    for page in pages:
        for number, _, target, anchor in relative_links(page):
            if not target.is_relative_to(ROOT) or not target.exists():
                complaints.add(page, number, f"links to {target.name}, which is not in the project at that path")
            elif anchor and target.suffix == ".md" and anchor not in anchors(target):
                complaints.add(page, number, f"links to #{anchor}, but {name_of(target)} has no such heading")


def check_contents(complaints, pages):
    in_table = {target for _, line, target, _ in relative_links(CONTENTS) if line.startswith("|")}
    for page in pages:
        if name_of(page).startswith("docs/") and page != CONTENTS and page not in in_table:
            complaints.add(page, 1, f"is missing from the tables of {name_of(CONTENTS)}")


def check_wording(complaints, pages):
    """A phrase counts also if a line break or a link divides it."""
    for page in pages:
        if not name_of(page).startswith(FOR_USERS):
            continue
        text = LINK.sub("", page.read_text()).replace("[", "")
        for pattern, advice in WORDING:
            for found in re.finditer(pattern, text, re.IGNORECASE):
                phrase = " ".join(found[0].split())
                complaints.add(page, text.count("\n", 0, found.start()) + 1, f'has "{phrase}": {advice}')


def check_named_pages(complaints):
    """Comments, messages and scripts name pages by their path from the root."""
    for path in files(under=None):
        if name_of(path).startswith(HISTORICAL) or b"docs/" not in path.read_bytes():
            continue
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            for name, anchor in NAMED_PAGE.findall(URL.sub("", line)):
                if not (ROOT / name).exists():
                    complaints.add(path, number, f"names {name}, which does not exist")
                elif anchor and anchor not in anchors(ROOT / name):
                    complaints.add(path, number, f"names #{anchor}, but {name} has no such heading")


def main():
    complaints, pages = Complaints(), list(files(".md", under=None))
    check_length(complaints)
    check_links(complaints, pages)
    check_contents(complaints, pages)
    check_wording(complaints, pages)
    check_named_pages(complaints)
    complaints.exit(f"{len(pages)} pages")


main()
