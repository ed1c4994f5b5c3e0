load("//tools/build:room.bzl", "room")

room(
    name = "discovery",
    deps = [
        "//engine/base:random",
        "//engine/types",
        "//io/os",
    ],
)
