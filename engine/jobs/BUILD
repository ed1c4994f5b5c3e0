load("//tools/build:room.bzl", "room")

room(
    name = "jobs",
    deps = [
        "//engine/base",
        "//engine/types",
    ],
)
