load("//tools/build:room.bzl", "room")

room(
    name = "storage",
    deps = [
        "//engine/base",
        "//engine/types",
        "//engine/wire",
    ],
)
