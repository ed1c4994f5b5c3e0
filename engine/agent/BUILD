load("//tools/build:room.bzl", "room")

room(
    name = "agent",
    deps = [
        "//engine/base",
        "//engine/client",
        "//engine/types",
    ],
)
