"""Each module is a scenario of scripts/interop, and has its name.

The first line of a module's docstring appears in the help. Its function `run(site: Site) -> str` raises AssertionError
if the result is wrong, and otherwise returns one line that says what was compared.
"""
