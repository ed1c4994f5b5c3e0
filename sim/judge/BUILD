load("//tools/build:room.bzl", "room")

room(
    name = "judge",
    deps = [
        "//engine/base",
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/locks",
        "//engine/membership",
        "//engine/node",
        "//engine/types",
        "//engine/wire",
        "//sim/checkers",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
    ],
)
