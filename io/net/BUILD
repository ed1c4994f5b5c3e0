load("//tools/build:room.bzl", "room")

room(
    name = "net",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/node",
        "//engine/types",
        "//io/os",
        "//io/secure",
        "//io/telemetry",
    ],
)
