load("//tools/build:room.bzl", "room")

room(
    name = "model",
    deps = [
        "//engine/base",
        "//engine/locks",
        "//engine/types",
        "//sim/checkers",
    ],
)
