load("//tools/build:room.bzl", "room")

room(
    name = "audit",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/record",
        "//engine/types",
        "//sim/checkers",
    ],
)
