load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base",
        "//engine/types",
        "//engine/wire",
        "//sim/world",
        "//sim/world:describe",
    ],
)
