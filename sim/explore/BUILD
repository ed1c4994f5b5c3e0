load("//tools/build:room.bzl", "room")

room(
    name = "explore",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/client",
        "//engine/consensus",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/node",
        "//engine/record:fingerprint",
        "//engine/types",
        "//engine/wire",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
    ],
)
