load("//tools/build:room.bzl", "room")

room(
    name = "run",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//sim/agents",
        "//sim/calm",
        "//sim/clients",
        "//sim/checkers",
        "//sim/jobs",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
    ],
)
