load("//tools/build:room.bzl", "room")

room(
    name = "agent",
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/disk",
        "//io/local",
        "//io/os",
        "//io/record",
        "//io/secure",
        "//io/telemetry",
        "//tools/agent/http",
        "//tools/base",
        "//tools/base:flags",
        "//tools/cli/client",
        "//tools/cli/commands",
        "//tools/cli/secure",
        "@cli11//:cli11",
        "@tomlplusplus//:toml",
    ],
)
