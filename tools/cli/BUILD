load("//tools/build:room.bzl", "room")

room(
    name = "cachalot_main",
    alwayslink = True,
    deps = [
        "//engine/jobs",
        "//engine/types",
        "//io/disk",
        "//io/os",
        "//tools/agent",
        "//tools/base",
        "//tools/base:flags",
        "//tools/cli/client",
        "//tools/cli/commands",
        "//tools/cli/cron",
        "//tools/cli/replay",
        "//tools/cli/run",
        "//tools/install:command_page",
        "@cli11//:cli11",
    ],
)
