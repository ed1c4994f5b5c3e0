"""Rooms that the default build compiles as one unit.

Each unit parses the engine's headers and instantiates their templates again,
which takes several seconds. The rooms of a group share that work. They must
have the same optimization level, and no other room may both use one of them and
be used by one.
"""

# By the package that calls room_group().
GROUPS = {
    "io/api": ["io/" + name for name in ["api", "disk", "driver", "local", "net", "recipes", "record", "service", "telemetry", "thin"]],
    "sim/judge": ["sim/" + name for name in ["checkers", "clients", "explore", "judge", "model", "world"]],
    "sim/run": ["sim/" + name for name in ["agents", "calm", "jobs", "report", "run"]],
    "tools/cli": ["tools/cli/" + name for name in ["agent", "client", "commands", "cron", "run"]] + ["tools/http", "tools/replay"],
}

def group_of(package):
    """The key in GROUPS of the folder's main room, or None."""
    for group, rooms in GROUPS.items():
        if package in rooms:
            return group
    return None
