#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints a CycloneDX bill of materials: bill-of-materials.py VERSION PLATFORM.libraries...

Each line of a file has the name and the version of a library that the build for PLATFORM used.
"""
import json
import sys
from pathlib import Path


def libraries(path):
    rows = sorted({tuple(line.split()[:2]) for line in path.read_text().splitlines()})
    return [{"type": "library", "name": name.split(":")[0], "version": version} for name, version in rows]


product = {"type": "application", "name": "dynakv", "version": sys.argv[1]}
platforms = [
    {**product, "name": f"dynakv-{path.stem}", "components": libraries(path)} for path in map(Path, sys.argv[2:])
]
bill = {"bomFormat": "CycloneDX", "specVersion": "1.5", "metadata": {"component": product}, "components": platforms}
print(json.dumps(bill, indent=2))
