load("//tools/build:room.bzl", "room")

room(
    name = "checkers",
    deps = [
        "//engine/base",
        "//engine/locks",
        "//engine/types",
        "//engine/wire",
        "//sim/world",
    ],
)
