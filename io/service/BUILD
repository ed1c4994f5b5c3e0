load("//tools/build:room.bzl", "room")

room(
    name = "service",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/client",
        "//engine/jobs",
        "//engine/record",
        "//engine/storage",
        "//engine/types",
        "//io/discovery",
        "//io/driver",
        "//io/os",
        "//io/record",
        "//io/telemetry",
    ],
)
