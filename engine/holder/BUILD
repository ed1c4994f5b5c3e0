load("//tools/build:room.bzl", "room")

room(
    name = "holder",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/client",
        "//engine/types",
    ],
)
