load("//tools/build:room.bzl", "room")

room(
    name = "replay",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/record",
        "//engine/types",
        "//engine/wire",
        "//io/os",
        "//io/record",
        "//sim/report:record",
        "//sim/report/page",
        "//sim/world:describe",
        "//tools/base",
    ],
)
