#!/usr/bin/python3
"""Runs clang-tidy on the given files as one translation unit."""

import os
import pathlib
import re
import subprocess
import sys


def tidy(files, scratch):
    """Returns clang-tidy's exit code and findings."""
    headers = [file for file in files if file.endswith(".h")]
    sources = [file for file in files if file.endswith(".cc")]
    unit = scratch / "unit.cc"
    subprocess.run(["tools/build/join_sources.sh", unit, *sources], check=True)
    text = unit.read_text() + "".join(f'#include "{header}"\n' for header in headers)
    unit.write_text(text)

    command = ["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", str(unit)]
    command.append("--header-filter=(%s)$" % "|".join(map(re.escape, headers or ["none"])))
    if any(source.endswith("_test.cc") for source in sources):
        # The analyzer takes seconds for each test, on paths through GoogleTest's macros.
        command.append("--checks=-clang-analyzer-*")
    command += ["--", "-std=c++23", "-iquote", "."]
    # Alone, clang would take Debian's older libstdc++.
    libgcc = subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True)
    command.append(f"--gcc-install-dir={pathlib.Path(libgcc).parent}")
    command += ["-isystem", "io/include", "-isystem", "tools/simulation"]  # the public headers
    # Debian's libraries use std::aligned_storage. g++ reports what our own code uses.
    command.append("-Wno-deprecated-declarations")
    # With the default of 225,000, the analyzer spends minutes on paths through libraries.
    command += ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=5000"]
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def original_place(match):
        lines = text.splitlines()[: int(match[1])]
        for distance, line in enumerate(reversed(lines)):
            if start := re.fullmatch(r'#line 1 "(.*)"', line):
                return f"{start[1]}:{distance}"
        return match[0]

    findings = re.sub(re.escape(str(unit)) + r":(\d+)", original_place, result.stdout)
    return result.returncode, findings


if __name__ == "__main__":
    code, findings = tidy(sys.argv[1:], pathlib.Path(os.environ["TEST_TMPDIR"]))
    print(findings)
    sys.exit(code)
