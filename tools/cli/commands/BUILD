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
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "//tools/base",
        "//tools/cli/client",
        "//tools/json",
        "//tools/monitor",
        "//tools/monitor/page:assets",
        "//tools/replay",
        "//tools/secure",
    ],
)
