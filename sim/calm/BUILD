load("//tools/build:room.bzl", "room")

room(
    name = "calm",
    deps = [
        "//engine/agent",
        "//engine/client",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//sim/agents",
        "//sim/checkers",
        "//sim/clients",
        "//sim/judge",
        "//sim/world",
        "//sim/world:describe",
    ],
)
