load("//tools/build:room.bzl", "room")

room(
    name = "consensus",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/types",
        "//engine/wire",
    ],
)
