"""Prints a service whose leader's work ignores its signal. Usage: python3 stubborn.py SERVICE"""

import pathlib
import sys

# The stop condition of each loop, and a condition that never ends it.
REWRITES = {
    "service.py": {
        "while not stop.wait(0.2):": "while not threading.Event().wait(0.2):",
        "while not stop.is_set():": "while True:",
    },
    "service.go": {"for ctx.Err() == nil {": "for ctx != nil {"},
    "service.mjs": {"while (!stop.aborted) {": "while (true) {"},
    "Service.java": {
        "while (!stop.await(Duration.ofMillis(200))) {": "for (; ; Thread.sleep(200)) {",
    },
    "service.cc": {"while (!stop.stop_requested()) {": "while (stop.stop_possible()) {"},
}


def rewritten(service):
    text = service.read_text()
    for line, replacement in REWRITES[service.name].items():
        if text.count(line) != 1:
            raise ValueError(f"{service} must have `{line}` exactly once; update REWRITES")
        text = text.replace(line, replacement)
    return text


if __name__ == "__main__":
    print(rewritten(pathlib.Path(sys.argv[1])), end="")
