load("//tools/build:room.bzl", "room")

room(
    name = "commands",
    deps = [
        "//engine/base",
        "//engine/holder",
        "//engine/jobs",
        "//engine/storage",
        "//engine/types",
        "//io/api",
        "//io/disk",
        "//io/local",
        "//io/os",
        "//io/recipes",
        "//io/record",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "//tools/agent/json",
        "//tools/agent/monitor",
        "//tools/agent/monitor/page:assets",
        "//tools/base",
        "//tools/cli/client",
        "//tools/cli/replay",
        "//tools/cli/secure",
    ],
)
