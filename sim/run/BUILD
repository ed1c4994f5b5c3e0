load("//tools/build:room.bzl", "room")

room(
    name = "run",
    exclude = ["shrink.*"],
    deps = [
        ":shrink",
        "//engine/agent",
        "//engine/base",
        "//engine/base:random",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//sim/agents",
        "//sim/calm",
        "//sim/checkers",
        "//sim/clients",
        "//sim/faults",
        "//sim/jobs",
        "//sim/judge",
        "//sim/model",
        "//sim/recovery",
        "//sim/world",
        "//sim/world:describe",
    ],
)

# Separate, because //tools/simulation shrinks without the rest.
room(
    name = "shrink",
    srcs = ["shrink.cc"],
    hdrs = ["shrink.h"],
    deps = ["//sim/world"],
)
