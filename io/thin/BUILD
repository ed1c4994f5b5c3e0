load("//tools/build:room.bzl", "room")

room(
    name = "thin",
    deps = [
        "//engine/base",
        "//engine/client",
        "//engine/types",
        "//io/driver",
        "//io/local",
        "//io/os",
        "//io/telemetry",
    ],
)
