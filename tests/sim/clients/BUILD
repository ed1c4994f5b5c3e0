load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base:random",
        "//engine/types",
        "//sim/clients",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
    ],
)
