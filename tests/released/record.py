"""Writes the fixtures of a release. See README.md.

usage: python3 -m tests.released.record PREFIX SOURCE_TREE FOLDER
"""

import contextlib
import pathlib
import re
import shutil
import socket
import socketserver
import sys
import tempfile
import threading

from tests.released import client_survey, java_survey, record_stored, survey


def write_lines(path, lines):
    path.write_text("".join(line + "\n" for line in sorted(lines)))


def record_names(tree, facts, target):
    """The names that only rare states show, and the log events."""
    sources = survey.program_sources(tree)
    names = {
        *re.findall(r'(?:\[|AddText\(\w+, )"([a-z_]+)"', sources),
        *re.findall(r'"((?:cachalot|process)_[a-z_]+)"', sources),
    }
    seen = set(re.findall(r"\w+", " ".join(f for f in facts if f.startswith(("json", "metric")))))
    write_lines(target / "rare_names.txt", names - seen)

    table = re.sub(r'"\s+"', "", next(tree.glob("io/**/log_event.cc")).read_text())
    events = re.findall(r'\{k\w+,\s+k\w+,\s+"(\w+)",\s+"(.*?)"\}', table)
    write_lines(
        target / "log_events.txt",
        (f"{name} {fields.replace(',', '')}".strip() for name, fields in events),
    )


def record_schemas(tree, target):
    for schema in [*tree.glob("engine/*/*.fbs"), *tree.glob("io/*/*.fbs")]:
        text = " ".join(re.sub("//.*", "", schema.read_text()).split())
        (target / schema.name).write_text(text.replace("} ", "}\n") + "\n")


def record_local_frames(program, folder, target):
    """Relays the session's commands, and keeps one frame of each direction and size."""
    frames = {}

    def relay(kind, source, sink):
        with contextlib.suppress(OSError), source.makefile("rb") as stream:
            while length := stream.read(4):
                frame = stream.read(int.from_bytes(length, "little"))
                key = (kind, len(frame), frame[:32] if kind == "request" else b"")
                frames.setdefault(key, f"{kind} {frame.hex()}")
                sink.sendall(length + frame)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as agent:
                agent.connect(self.server.agent)
                replies = threading.Thread(target=relay, args=("reply", agent, self.request))
                replies.start()
                relay("request", self.request, agent)
                replies.join()

    class RelayedAgent(survey.Agent):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            server = socketserver.ThreadingUnixStreamServer(self.socket + "2", Relay)
            server.agent, self.socket = self.socket, self.socket + "2"
            server.daemon_threads = True
            threading.Thread(target=server.serve_forever, daemon=True).start()

    survey.session_facts(program, folder, RelayedAgent)
    write_lines(target / "local_frames.txt", frames.values())


def main(prefix, tree, target):
    target.mkdir(exist_ok=True)
    folders = [pathlib.Path(tempfile.mkdtemp()) for _ in range(3)]
    facts = survey.facts(prefix, folders[0]) | client_survey.facts(prefix, tree, folders[0])
    write_lines(target / "interface.txt", facts)
    write_lines(target / "java_interface.txt", java_survey.facts(tree, folders[1]))
    (target / "commit.txt").write_text(survey.output_of("git", "-C", tree, "rev-parse", "HEAD"))
    record_names(tree, facts, target)
    record_schemas(tree, target)
    record_local_frames(prefix / "bin/cachalot", folders[2], target)
    record_stored.record(prefix, target.parent / "stored", target.name)
    for folder in folders:
        shutil.rmtree(folder)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*map(pathlib.Path, sys.argv[1:]))
