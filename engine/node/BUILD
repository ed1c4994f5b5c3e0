load("//tools/build:room.bzl", "room")

room(
    name = "node",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/core",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/membership",
        "//engine/requests",
        "//engine/types",
        "//engine/wire",
    ],
)
