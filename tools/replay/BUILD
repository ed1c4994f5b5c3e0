load("//tools/build:room.bzl", "room")

room(
    name = "replay",
    deps = [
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
