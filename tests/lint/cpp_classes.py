"""Finds the classes of C++ source, with their bases and the declarations directly inside them."""

import re
from dataclasses import dataclass

from common import without_comments

HEAD = re.compile(r"(?<!enum )\b(?:class|struct) +([\w:]+)(?: +final)?\s*(?::([^;{}()]*))?\{")
METHOD = re.compile(r"(?:operator\s*(?:\(\)|[^\s(]+)|\w+)\s*\(")


@dataclass
class CppClass:
    name: str
    line: int
    bases: list[str]
    declarations: list[str]  # without their bodies, initializers in braces and nested types

    def methods(self) -> list[str]:
        """Constructors, destructors and operators included; deleted and defaulted ones left out."""
        found = []
        for text in self.declarations:
            plain = text
            while (shorter := re.sub(r"<[^<>]*>", "", plain)) != plain:
                plain = shorter
            call = METHOD.search(plain)
            if not call or "=" in plain[: call.start()] or re.match(r"using|static_assert|friend", plain):
                continue
            if not re.search(r"= (delete|default)$", plain):
                found.append(text)
        return found

    def data_members(self) -> list[str]:
        """By their names, which end in an underscore. So the fields of a plain struct do not count."""
        methods, names = self.methods(), []
        for text in self.declarations:
            if text not in methods and not re.match(r"using|static|friend", text):
                names += re.findall(r"\b([a-z]\w*_)(?: = [^,]*)?(?=,|$)", re.sub(r"\([^()]*\)", "", text))
        return names

    def member_types(self, *, references: bool) -> list[str]:
        """The plain class names of the data members that are references, or of those that are values."""
        pattern = r"(?:const )?([A-Z]\w*)" + ("&" if references else "") + r" \w+"
        return [match[1] for text in self.declarations if (match := re.fullmatch(pattern, text))]


def declarations_at(code: str, start: int) -> list[str]:
    """Splits the class body that begins at `start`, behind its opening brace."""
    found, current, braces, parentheses = [], "", 0, 0
    for character in code[start:]:
        if character == "}" and braces == 0:
            break
        braces += (character == "{") - (character == "}")
        if braces > 0:
            continue
        parentheses += (character == "(") - (character == ")")
        if character not in ";}":
            current += character
        elif parentheses == 0:
            found.append(" ".join(re.sub(r"\b(public|protected|private):", "", current).split()))
            current = ""
    # A leading comma continues a constructor's initializers after one in braces.
    return [text for text in found if text and not text.startswith(",")]


def classes_in(source: str) -> list[CppClass]:
    code = without_comments(re.sub(r"(?<=\d)'(?=\d)", "", source))
    return [
        CppClass(
            name=head[1],
            line=code.count("\n", 0, head.start()) + 1,
            bases=re.findall(r"\b[A-Z]\w*", head[2] or ""),
            declarations=declarations_at(code, head.end()),
        )
        for head in HEAD.finditer(code)
    ]
