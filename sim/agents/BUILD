load("//tools/build:room.bzl", "room")

room(
    name = "agents",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/holder",
        "//engine/node",
        "//engine/types",
        "//sim/audit",
        "//sim/checkers",
        "//sim/clients",
        "//sim/judge",
        "//sim/world",
        "//sim/world:describe",
    ],
)
