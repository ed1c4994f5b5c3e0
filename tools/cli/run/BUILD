load("//tools/build:room.bzl", "room")

room(
    name = "run",
    deps = [
        "//engine/base",
        "//engine/holder",
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/os",
        "//io/recipes",
        "//io/thin",
        "//tools/agent/json",
        "//tools/base",
        "//tools/cli/client",
        "//tools/cli/commands",
    ],
)
