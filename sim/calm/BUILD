load("//tools/build:room.bzl", "QUICK_TO_COMPILE", "room")

room(
    name = "calm",
    copts = QUICK_TO_COMPILE,
    deps = [
        "//engine/client",
        "//engine/node",
        "//engine/types",
        "//sim/agents",
        "//sim/checkers",
        "//sim/judge",
        "//sim/world",
    ],
)
