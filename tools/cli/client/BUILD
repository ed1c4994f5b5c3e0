load("//tools/build:room.bzl", "room")

room(
    name = "client",
    deps = [
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/local",
        "//io/os",
        "//io/secure",
        "//io/telemetry",
        "//tools/base",
        "//tools/monitor",
    ],
)
