load("//tools/build:room.bzl", "room")

room(
    name = "lifecycle",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/birth",
        "//engine/client",
        "//engine/consensus",
        "//engine/core",
        "//engine/jobs",
        "//engine/locks",
        "//engine/membership",
        "//engine/requests",
        "//engine/types",
        "//engine/wire",
    ],
)
