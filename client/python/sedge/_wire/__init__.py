"""The bytes of schema/PROTOCOL.md. These modules do no I/O."""
