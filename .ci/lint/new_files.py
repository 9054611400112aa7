#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lints the files that were added after the first release, and checks the types of new sources.

    .ci/lint/new_files.py BUILD_DIRECTORY [--all]

Tests are linted too, but need no types. The files of the first release get neither check, also after a move.
clang-tidy is slow, so without `--all` it skips the files that it has passed with the same content in LAST_TIDY.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FIRST_RELEASE = "463c6de5"
LAST_TIDY = "c39f7ae6"  # A commit whose new files have all passed clang-tidy.
HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
WORK = ROOT / "build/lint"


def output_of(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def passes(*command: str | Path) -> bool:
    return subprocess.run(command, check=False).returncode == 0


def new_files() -> list[str]:
    """Follows the old files through the moves of each commit, because a moved file can change a lot later."""
    old = set(output_of("git", "ls-tree", "-r", "--name-only", FIRST_RELEASE).splitlines())
    moves = ["--find-renames", "--diff-filter=R", "--name-status"]
    committed = output_of("git", "log", "--reverse", "--format=", *moves, f"{FIRST_RELEASE}..HEAD")
    for line in [*committed.splitlines(), *output_of("git", "diff", *moves, "HEAD").splitlines()]:
        _, source, target = line.split("\t")
        if source in old:
            old = old - {source} | {target}
    present = output_of("git", "ls-files", "--cached", "--others", "--exclude-standard").splitlines()
    return [name for name in present if name not in old and Path(name).is_file()]


def changed_since_last_tidy(files: Sequence[str]) -> list[str]:
    """Compares contents, so a move is no change. Returns all files if the history lacks that commit."""
    if not passes("git", "cat-file", "-e", LAST_TIDY):
        return list(files)
    passed = set(output_of("git", "ls-tree", "-r", "--object-only", LAST_TIDY).splitlines())
    contents = output_of("git", "hash-object", *files).splitlines()
    return [name for name, content in zip(files, contents, strict=True) if content not in passed]


def sources_among(files: Sequence[str]) -> list[str]:
    return [name for name in files if not name.startswith("tests/")]


def check_python(files: Sequence[str]) -> bool:
    tools = Path(output_of(ROOT / ".ci/tool.sh", "lint", "ruff=0.16", "mypy=2.3"), "bin")
    is_clean = passes(tools / "ruff", "check", "--no-cache", "--config", HERE / "ruff.toml", *files)
    sources = sources_among(files)
    return (not sources or passes(tools / "mypy", "--strict", "--follow-imports=silent", "--explicit-package-bases",
                                  "--cache-dir", WORK / "mypy", *sources)) and is_clean


def check_javascript(files: Sequence[str]) -> bool:
    for name in ["package.json", "package-lock.json", "eslint.config.mjs"]:
        shutil.copy(HERE / name, WORK)
    if not passes("npm", "ci", "--prefix", WORK, "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"):
        return False
    tools = WORK / "node_modules/.bin"
    is_clean = passes(tools / "eslint", "--config", WORK / "eslint.config.mjs", *files)
    # The configuration of ESLint finds its imports only beside the installed packages.
    sources = [WORK / "eslint.config.mjs" if name == ".ci/lint/eslint.config.mjs" else name
               for name in sources_among(files)]
    options: list[str | Path] = ["--checkJs", "--allowJs", "--noEmit", "--strict", "--skipLibCheck",
                                 "--target", "esnext", "--module", "nodenext",
                                 "--typeRoots", WORK / "node_modules/@types", "--types", "node"]
    return (not sources or passes(tools / "tsc", *options, *sources)) and is_clean


def check_go(files: Sequence[str]) -> bool:
    findings = [f"{name}: not formatted by gofmt" for name in output_of("gofmt", "-l", *files).splitlines()]
    for path in map(Path, files):
        # `go vet` needs the whole package. Its findings in old files do not count.
        is_in_module = any((folder / "go.mod").exists() for folder in path.parents)
        debian = {} if is_in_module else {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode"}
        vet = subprocess.run(["go", "vet", "." if is_in_module else path.name], cwd=path.parent, text=True,
                             env=os.environ | debian, capture_output=True, check=False)
        findings += [line for line in vet.stderr.splitlines()
                     if line.startswith(("vet: ", "go: ")) or re.match(rf"(\./)?{re.escape(path.name)}:", line)]
    print(*findings, sep="\n", end="\n" * bool(findings))
    return not findings


def compiler_options(build: Path) -> list[str]:
    """Returns the definitions and the outside include paths of all targets."""
    options = {f"-I{ROOT}": "", f"-I{WORK / 'mocs'}": ""}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        for word in shlex.split(entry["command"].replace("-isystem ", "-isystem")):
            if word.startswith(("-D", "-isystem")):
                options.setdefault(word.partition("=")[0], word)
    return ["-std=c++23", "-fPIC", *(word or name for name, word in options.items())]


def joined_unit(number: int, files: Sequence[str]) -> Path:
    """Returns one source with all files. The analyzer looks into included sources only under this name."""
    unit = WORK / f"UnifiedSource{number}.cpp"
    if Path(files[0]).name.startswith("tst_"):
        output_of("cmake", f"-DOUTPUT={unit}", f"-DTESTS={','.join(files)}", "-P", "cmake/join-tests.cmake")
    else:
        unit.write_text("".join(f'#include "{name}"\n' for name in files))
    return unit


def check_cpp(files: Sequence[str]) -> bool:
    """Joins the files of each library, because clang-tidy spends most of its time in Qt's headers."""
    if "--all" not in sys.argv:
        files = changed_since_last_tidy(files)
        print(f"{len(files)} of them have changed since {LAST_TIDY}", flush=True)
    (WORK / "mocs").mkdir(exist_ok=True)
    groups: dict[str, list[str]] = {}
    for path in [Path(name) for name in files if not name.endswith("_windows.cpp")]:
        library = next(folder for folder in path.parents if (folder / "CMakeLists.txt").exists())
        groups.setdefault("tests" if path.name.startswith("tst_") else str(library), []).append(str(path))
        (WORK / "mocs" / path.with_suffix(".moc").name).touch()
    only_new = "(" + "|".join(map(re.escape, files)) + ")$"
    options = compiler_options(Path(sys.argv[1]))

    def is_tidy(number: int, group: Sequence[str]) -> bool:
        run = subprocess.run(["clang-tidy-22", "--quiet", f"--config-file={ROOT / '.clang-tidy'}",
                              "--checks=-bugprone-suspicious-include", f"--header-filter={only_new}",
                              joined_unit(number, group), "--", *options], text=True, capture_output=True, check=False)
        if run.returncode:
            print(run.stdout or run.stderr)
        return run.returncode == 0

    with ThreadPoolExecutor(int(os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or os.cpu_count() or 1)) as pool:
        return all(list(pool.map(is_tidy, range(len(groups)), groups.values())))


def main() -> bool:
    os.chdir(ROOT)
    is_shallow = output_of("git", "rev-parse", "--is-shallow-repository") == "true"
    if is_shallow and not passes("git", "cat-file", "-e", FIRST_RELEASE):
        print("not checked: this shallow clone lacks the first release; run `git fetch --unshallow`")
        return True
    WORK.mkdir(parents=True, exist_ok=True)
    files = new_files()
    checks = [("Python", (".py",), check_python), ("JavaScript", (".js", ".mjs", ".cjs"), check_javascript),
              ("Go", (".go",), check_go), ("C++", (".h", ".cpp"), check_cpp)]
    is_clean = True
    for language, suffixes, check in checks:
        chosen = [name for name in files if name.endswith(suffixes)]
        print(f"-- {len(chosen)} new files in {language}", flush=True)
        is_clean &= not chosen or check(chosen)
    return is_clean


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
