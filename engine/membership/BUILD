load("//tools/build:room.bzl", "room")

room(
    name = "membership",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/types",
        "//engine/wire",
    ],
)
