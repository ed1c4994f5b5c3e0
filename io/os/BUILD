load("//tools/build:room.bzl", "room")

room(
    name = "os",
    deps = [
        "//engine/base",
        "//engine/types",
        "@utf8proc",
    ],
)
