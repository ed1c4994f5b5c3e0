load("//tools/build:room.bzl", "room")

room(
    name = "run",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/client",
        "//engine/consensus",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//sim/agents",
        "//sim/calm",
        "//sim/checkers",
        "//sim/clients",
        "//sim/jobs",
        "//sim/judge",
        "//sim/world",
        "//sim/world:describe",
    ],
)
