load("//tools/build:room.bzl", "room")

room(
    name = "driver",
    deps = [
        "//engine/base",
        "//engine/node",
        "//engine/types",
        "//engine/wire",
        "//io/disk",
        "//io/net",
        "//io/os",
        "//io/record",
        "//io/secure",
        "//io/telemetry",
    ],
)
