"""scripts/release_check."""
