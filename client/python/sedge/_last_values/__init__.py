"""The last values of keys: schema/protocol/keys.md."""
