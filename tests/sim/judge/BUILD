load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base",
        "//engine/client",
        "//engine/consensus",
        "//engine/locks",
        "//engine/node",
        "//engine/types",
        "//engine/wire",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
    ],
)
