load("//tools/build:room.bzl", "room")

room(
    name = "run",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/base:random",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//sim/agents",
        "//sim/calm",
        "//sim/checkers",
        "//sim/clients",
        "//sim/faults",
        "//sim/jobs",
        "//sim/judge",
        "//sim/model",
        "//sim/recovery",
        "//sim/world",
        "//sim/world:describe",
    ],
)
