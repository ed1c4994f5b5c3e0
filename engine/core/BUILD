load("//tools/build:room.bzl", "room")

room(
    name = "core",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/locks",
        "//engine/membership",
        "//engine/types",
        "//engine/wire",
    ],
)
