load("//tools/build:room.bzl", "room")

room(
    name = "requests",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/core",
        "//engine/locks",
        "//engine/membership",
        "//engine/types",
        "//engine/wire",
    ],
)
