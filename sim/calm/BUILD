load("//tools/build:room.bzl", "room")

room(
    name = "calm",
    deps = [
        "//engine/client",
        "//engine/node",
        "//engine/types",
        "//sim/agents",
        "//sim/checkers",
        "//sim/judge",
        "//sim/world",
    ],
)
