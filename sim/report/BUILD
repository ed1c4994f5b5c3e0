load("//tools/build:room.bzl", "room")

room(
    name = "report",
    exclude = [
        "record.*",
        "recorder.*",
    ],
    deps = [
        ":record",
        "//engine/types",
        "//sim/run",
        "//sim/world",
        "//sim/world:describe",
        "@nlohmann_json//:json",
    ],
)

# Separate, because a World can be recorded without a plan and its runner.
room(
    name = "recorder",
    srcs = ["recorder.cc"],
    hdrs = ["recorder.h"],
    deps = [
        ":record",
        "//sim/world",
    ],
)

# Separate, because `cachalot replay` shows records without the simulator.
room(
    name = "record",
    srcs = ["record.cc"],
    hdrs = ["record.h"],
    deps = [
        "//engine/client",
        "//engine/consensus",
        "//engine/locks",
        "//engine/node",
        "//engine/types",
        "//engine/wire",
        "//sim/world:describe",
    ],
)
