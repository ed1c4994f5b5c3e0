load("//tools/build:room.bzl", "room")

room(
    name = "client",
    deps = [
        "//engine/holder",
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/local",
        "//io/os",
        "//io/recipes",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "//io/thin",
        "//tools/base",
        "//tools/monitor",
    ],
)
