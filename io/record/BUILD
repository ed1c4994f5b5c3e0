load("//tools/build:room.bzl", "room")

room(
    name = "record",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/node",
        "//engine/record",
        "//engine/storage",
        "//engine/types",
        "//io/disk",
        "//io/os",
        "//io/telemetry",
        "@zstd",
    ],
)
