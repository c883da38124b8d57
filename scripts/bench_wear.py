"""Measures one row of the manual's table of disk wear. --help lists the options."""

import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent / "benchmarks"))

from disk_wear import main

main()
