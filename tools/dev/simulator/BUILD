load("//tools/build:room.bzl", "room")

# The programs of the simulator: //tools:simulate and :explore.

room(
    name = "simulator",
    exclude = [
        "explore*",
        "simulate.cc",
    ],
    deps = [
        "//io/os",
        "//sim/report",
        "//sim/report/page",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/run",
        "//sim/run:shrink",
        "//sim/world",
        "//sim/world:describe",
        "@nlohmann_json//:json",
    ],
)

room(
    name = "simulate_main",
    srcs = ["simulate.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [
        ":simulator",
        "//sim/clients",
        "//sim/report",
        "//sim/run",
        "//sim/run:shrink",
        "//sim/world",
        "//sim/world:describe",
        "//tools/base",
        "//tools/base:flags",
        "//tools/install:command_page",
        "@cli11//:cli11",
    ],
)

room(
    name = "explore_main",
    srcs = [
        "explore.cc",
        "explore_directories.cc",
    ],
    hdrs = ["explore_directories.h"],
    alwayslink = True,
    deps = [
        "//sim/explore",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//tools/base",
        "//tools/base:flags",
        "@cli11//:cli11",
        "@nlohmann_json//:json",
    ],
)
