"""`scripts/soak site`: a hub and its sites under load, while an operator goes through the manual."""
