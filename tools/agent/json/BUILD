load("//tools/build:room.bzl", "room")

room(
    name = "json",
    deps = [
        "//engine/types",
        "//io/api",
        "//io/os",
        "//io/telemetry",
        "//tools/agent/monitor",
        "//tools/base",
    ],
)
