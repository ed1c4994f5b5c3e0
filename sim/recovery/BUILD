load("//tools/build:room.bzl", "room")

room(
    name = "recovery",
    deps = [
        "//engine/agent",
        "//engine/consensus",
        "//engine/node",
        "//engine/types",
        "//sim/agents",
        "//sim/checkers",
        "//sim/clients",
        "//sim/judge",
        "//sim/world",
        "//sim/world:describe",
    ],
)
