load("//io/include:public_headers.bzl", "public_headers")
load("//tools/build:room.bzl", "room")

# The library that runs users' code on a simulated cluster. See README.md.

_DRIVER = [
    "driven_world",
    "world_driver",
]

# A Coordinator on a machine of the simulator's World.
room(
    name = "driver",
    srcs = [name + ".cc" for name in _DRIVER],
    hdrs = [name + ".h" for name in _DRIVER],
    deps = [
        "//engine/base",
        "//engine/node",
        "//io/api",
        "//io/driver",
        "//io/os",
        "//io/service",
        "//sim/world",
        "//sim/world:describe",
    ],
)

room(
    name = "simulation",
    exclude = [name + ".*" for name in _DRIVER],
    deps = [
        ":driver",
        "//io/api",
        "//io/os",
        "//io/recipes",
        "//sim/report:recorder",
        "//sim/report/page",
        "//sim/run:shrink",
        "//sim/world",
        "//sim/world:describe",
    ],
)

public_headers(
    name = "header",
    srcs = ["simulation.h"],
    visibility = ["//tools/install:__pkg__"],
)

# As //:simulation.
cc_library(
    name = "library",
    hdrs = [":header"],
    includes = ["."],
    visibility = [
        "//:__pkg__",
        "//tools/install:__pkg__",
    ],
    deps = [
        ":simulation",
        "//:cachalot",
    ],
)
