"""Key files as `sedge security init` writes them, but made with pyzmq."""

from pathlib import Path

import zmq
import zmq.auth
import zmq.utils.z85


class KeyPair:
    """NAME.key and NAME.key_secret in a folder. They are created unless they exist."""

    def __init__(self, folder, name):
        self.public_file = Path(folder) / f"{name}.key"
        self.secret_file = Path(folder) / f"{name}.key_secret"
        if not self.secret_file.exists():
            Path(folder).mkdir(parents=True, exist_ok=True)
            zmq.auth.create_certificates(folder, name)
            self.secret_file.chmod(0o600)
        self.public, self.secret = zmq.auth.load_certificate(self.secret_file)  # 40 bytes of Z85 each

    def secret_forms(self):
        """What a search for the secret key looks for: each half of it, as Z85, raw and in hex."""
        raw = zmq.utils.z85.decode(self.secret)
        forms = (self.secret, raw, raw.hex().encode())
        return [half for form in forms for half in (form[: len(form) // 2], form[len(form) // 2 :])]


class Keys:
    """A mesh's keys, and the identity with which a client uses them: the admin's, unless `as_user` made them."""

    def __init__(self, folder, user="admin"):
        self.folder = Path(folder)
        self.mesh = KeyPair(folder, "mesh")
        self.admin = KeyPair(folder, "admin")
        self.identity = KeyPair(folder, user)

    def as_user(self, name):
        """The same mesh key with the key pair of `name`. The mesh does not know it until a test adds the user."""
        return Keys(self.folder, name)

    def node_options(self):
        return ["--mesh-secret", str(self.mesh.secret_file), "--admin-key", str(self.admin.public_file)]

    def client_options(self):
        return ["--mesh-key", str(self.mesh.public_file), "--identity", str(self.identity.secret_file)]

    def secure(self, socket):
        """Makes a zmq socket a CURVE client. As `as_user("mesh")`, it passes for a node."""
        socket.curve_serverkey = self.mesh.public
        socket.curve_publickey = self.identity.public
        socket.curve_secretkey = self.identity.secret


def keys_for(node, keys):
    """What `keys=` means to a client: None is the node's keys, if it has any; False is plain text."""
    return getattr(node, "keys", None) if keys is None else keys
