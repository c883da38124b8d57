"""Users for the tests of a mesh with keys."""

from .client import Client, RequestFailed
from .node import wait_until


def add_user(nodes, name, permissions=(("manage", "topic", "*"), ("manage", "group", "*")), **quota):
    """Returns the user's Keys once all these nodes know the user and its permissions."""
    keys = nodes[0].keys.as_user(name)
    with Client(nodes[0]) as admin:
        admin.request("add_user", user=name, public_key=keys.identity.public.decode(), quota=quota)
        for operation, resource, pattern in permissions:
            admin.request("add_permission", user=name, operation=operation, resource=resource, pattern=pattern)
    for node in nodes:
        with Client(node) as admin:
            wait_until(lambda admin=admin: _count_permissions(admin, name) == len(permissions), f"user {name} is known")
    return keys


def _count_permissions(admin, name):
    try:
        users = admin.request("list_users", user=name).fields["users"]
    except RequestFailed:
        return None
    return len(users[0]["permissions"]) if users else None


def set_quota(node, name, **quota):
    with Client(node) as admin:
        admin.request("alter_user", user=name, quota=quota)
