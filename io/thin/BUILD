load("//tools/build:room.bzl", "room")

room(
    name = "thin",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/holder",
        "//engine/types",
        "//io/discovery",
        "//io/driver",
        "//io/local",
        "//io/os",
        "//io/secure",
        "//io/telemetry",
    ],
)
