load("//tools/build:room.bzl", "room")

room(
    name = "run",
    deps = [
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/node",
        "//engine/types",
        "//sim/clients",
        "//sim/judge",
        "//sim/world",
        "//sim/world:describe",
    ],
)
