load("//tools/build:room.bzl", "room")

room(
    name = "recipes",
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/os",
        "//io/service",
    ],
)
