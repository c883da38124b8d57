"""`sedge ship` stores a million real lines once, through rotations and kills of itself and of the node."""

from shipping import Ship, ship_through_kills

from .figures import Row

LINES, KILLS = 1_000_000, 50


def shipped(nodes, options):
    node = nodes.make().start()
    with Ship(node, nodes.folder) as ship:
        ship.sedge.run("topic", "create", "logs")
        written = ship_through_kills(node, ship, LINES, KILLS, options.seed)
        stored, losses = ship.stored(), ship.errors.read_text().count("lost")
    rotations = len(list(nodes.folder.glob("app.log.*")))
    figures = (
        f"{len(stored.splitlines())} of {LINES} lines, {rotations} rotations, "
        f"{KILLS} kills each of ship and the node, {losses} reported losses"
    )
    return [Row("shipped", figures, "equal byte for byte", stored == written and losses == 0)]


WORK = {"shipped": shipped}
