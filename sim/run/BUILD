load("//tools/build:room.bzl", "room")

room(
    name = "run",
    deps = [
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/node",
        "//engine/types",
        "//sim/agents",
        "//sim/calm",
        "//sim/clients",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
    ],
)
