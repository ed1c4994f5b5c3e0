load("//tools/build:room.bzl", "room")

# The library that runs users' code on a simulated cluster.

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
