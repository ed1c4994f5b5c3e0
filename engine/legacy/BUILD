load("//tools/build:room.bzl", "room")

room(
    name = "legacy",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/holder",
        "//engine/types",
    ],
)
