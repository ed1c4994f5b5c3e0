load("//tools/build:room.bzl", "room")

room(
    name = "cron",
    deps = [
        "//engine/base",
        "//engine/holder",
        "//engine/jobs",
        "//engine/types",
        "//io/os",
        "//io/recipes",
        "//io/thin",
        "//tools/base",
        "//tools/cli/client",
        "//tools/cli/run",
    ],
)
