load("//tools/build:room.bzl", "room")

room(
    name = "client",
    deps = [
        "//engine/base",
        "//engine/holder",
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/local",
        "//io/os",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "//io/thin",
        "//tools/agent/json",
        "//tools/agent/monitor",
        "//tools/base",
    ],
)
