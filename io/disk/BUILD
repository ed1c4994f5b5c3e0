load("//tools/build:room.bzl", "room")

room(
    name = "disk",
    deps = [
        "//engine/base",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/storage",
        "//engine/types",
        "//io/os",
        "//io/telemetry",
    ],
)
