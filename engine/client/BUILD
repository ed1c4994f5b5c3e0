load("//tools/build:room.bzl", "room")

room(
    name = "client",
    deps = [
        "//engine/base",
        "//engine/types",
        "//engine/wire",
    ],
)
