load("//tools/build:room.bzl", "room")

room(
    name = "jobs",
    deps = [
        "//engine/jobs",
        "//engine/types",
        "//sim/agents",
        "//sim/checkers",
        "//sim/clients",
        "//sim/world",
        "//sim/world:describe",
    ],
)
