"""One node grows to five and shrinks to three others, under load and with a group reading."""

from scaling import grow_and_shrink

from .figures import Row

LONGEST_GAP_S = 1.0


def scaled(nodes, _options):
    records, *gaps_s = grow_and_shrink(nodes.make)
    return [
        Row(
            "scaled",
            f"{records} records, longest gap {what} {gap_s:.3f} s",
            f"{LONGEST_GAP_S} s",
            gap_s <= LONGEST_GAP_S,
        )
        for what, gap_s in zip(("until an acknowledgement", "until the group read one"), gaps_s, strict=True)
    ]


WORK = {"scaled": scaled}
