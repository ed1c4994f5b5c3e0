"""The folders whose tests share one translation unit and one program.

A unit spends several seconds on the templates of GoogleTest and of the engine's
headers before its first test, which is more than most folders need themselves.
The folders of one program must not have test suites of the same name.
"""

def _below(top, folders):
    return ["tests/%s/%s" % (top, folder) for folder in folders.split(" ")]

SHARED_PROGRAMS = {
    "engine_clusters": _below("engine", "consensus membership record"),
    "engine_parts": _below("engine", "agent base birth client holder jobs locks storage types wire"),
    "io_parts": _below("io", "discovery driver local net os recipes record secure service telemetry thin"),
    "sim_parts": _below("sim", "agents clients explore judge report run world") + ["tests/scenarios"],
    "tools_parts": _below("tools", "agent agent/http agent/json agent/monitor base cli/cron cli/run dev/benchmark examples install") +
                   ["tests/readme", "tests/tools"],
}
