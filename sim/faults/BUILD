load("//tools/build:room.bzl", "room")

room(
    name = "faults",
    deps = [
        "//engine/base",
        "//engine/consensus",
        "//engine/node",
        "//engine/types",
        "//sim/clients",
        "//sim/world",
        "//sim/world:describe",
    ],
)
