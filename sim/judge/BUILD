load("//tools/build:room.bzl", "room", "room_group")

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

room_group(name = "group")
