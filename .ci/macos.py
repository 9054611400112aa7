#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks every source of the three programs for macOS on arm64: .ci/macos.py ZIG BUILD_DIRECTORY

Zig has clang, libc++ and the headers of macOS. The headers of Qt and of the other libraries are Debian's, so nothing
can be linked. The sources are joined as in the configured release build, whose options they get too.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
TARGET = "aarch64-macos.15.0"  # The release workflow builds the package on this version, so the package needs it.
FOLDERS = ["admin-gui", "clients/cli", "daemon", "shared"]
OTHER_SYSTEMS = ("_linux.cpp", "_windows.cpp")
# All of /usr/include would also offer headers that only Linux has.
LIBRARY_HEADERS = ["absl", "openssl", "rapidjson", "xxhash.h", "yaml.h", "zconf.h", "zlib.h"]


def link_library_headers(folder: Path) -> list[str]:
    """Returns the options with which the compiler finds the libraries, and nothing else of this system."""
    shutil.rmtree(folder, ignore_errors=True)
    options = []
    for number, subfolder in enumerate(["", sysconfig.get_config_var("MULTIARCH")]):
        source = Path("/usr/include", subfolder)
        target = folder / str(number)
        target.mkdir(parents=True)
        for path in [source / name for name in LIBRARY_HEADERS] + list(source.glob("lua*multiarch.h")):
            if path.exists():
                (target / path.name).symlink_to(path)
        options += ["-isystem", str(target)]
    return options


def compiler_of(zig: str, work: Path) -> list[str]:
    """Returns the command with which Zig runs its clang. `zig c++` itself cannot check only the syntax."""
    empty = work / "empty.cpp"
    empty.touch()
    command = [zig, "c++", "-target", TARGET, "-c", str(empty), "-o", str(work / "empty.o")]
    settings = {"ZIG_VERBOSE_CC": "1", "ZIG_GLOBAL_CACHE_DIR": str(work), "ZIG_LOCAL_CACHE_DIR": str(work)}
    shown = subprocess.run(command, env=os.environ | settings, text=True, capture_output=True, check=True).stderr
    # Zig brings its own libc++. A Mac has Apple's: it lacks what is newer than its version, and it lacks the old
    # function std::unexpected(), which would hide the class of that name.
    shown = shown.replace("AVAILABILITY_ANNOTATIONS=0", "AVAILABILITY_ANNOTATIONS=1")
    shown = shown.replace("-D_LIBCPP_ENABLE_CXX17_REMOVED_UNEXPECTED_FUNCTIONS", "")
    words = shown.splitlines()[0].split()
    target, includes = words.index("-target"), words.index("-nostdinc")
    return [zig, "clang", *words[target:target + 2], *words[includes:words.index("-fno-spell-checking")]]


def portable_options(command: str) -> list[str]:
    """Returns the definitions, include paths and warnings of a command for g++."""
    words = shlex.split(command.replace("mkspecs/linux-g++", "mkspecs/macx-clang"))
    return [word for before, word in zip(words, words[1:], strict=False)
            if "-isystem" in (before, word)
            or re.match(r"-(std=|I|D(?!_FORTIFY)|W(?!invalid-pch|no-maybe-uninitialized))", word)]


def sources_of(unit: Path) -> list[Path]:
    joined = re.findall(r'#include "(.*)"', unit.read_text()) if unit.suffix == ".cxx" else [str(unit)]
    return [Path(name) for name in joined]


def plan(build: Path) -> list[tuple[list[Path], list[str]]]:
    """Returns the sources and the options of each run of the compiler."""
    left = {path for folder in FOLDERS for path in (ROOT / folder).rglob("*.cpp")
            if not path.name.endswith(OTHER_SYSTEMS)}
    runs = []
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if sources := [path for path in sources_of(Path(entry["file"])) if path in left]:
            left -= set(sources)
            runs.append((sources, portable_options(entry["command"])))
    # A source that Linux does not use gets the options of another one in its folder.
    return runs + [([path], next(options for sources, options in runs if sources[0].parent == path.parent))
                   for path in sorted(left)]


def main(zig: str, build: Path) -> bool:
    work = ROOT / "build/macos-check"
    libraries = link_library_headers(work)
    compiler = compiler_of(zig, work)

    def compiles(number: int, sources: list[Path], options: list[str]) -> bool:
        unit = work / f"{number}.cpp"
        unit.write_text("".join(f'#include "{path}"\n' for path in sources))
        command = [*compiler, "-fsyntax-only", *options, *libraries, str(unit)]
        return subprocess.run(command, check=False).returncode == 0

    runs = plan(build)
    with ThreadPoolExecutor(int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or os.cpu_count() or 1)) as pool:
        results = [pool.submit(compiles, number, *run) for number, run in enumerate(runs)]
    failed = sum(not result.result() for result in results)
    print(f"macos: {sum(len(sources) for sources, _ in runs)} sources in {len(runs)} runs, of which {failed} failed")
    return failed == 0


if __name__ == "__main__":
    sys.exit(0 if main(sys.argv[1], Path(sys.argv[2])) else 1)
