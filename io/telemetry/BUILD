load("//tools/build:room.bzl", "room")

room(
    name = "telemetry",
    deps = [
        "//engine/base",
        "//engine/node",
        "//engine/types",
        "//engine/wire",
        "//io/os",
    ],
)
