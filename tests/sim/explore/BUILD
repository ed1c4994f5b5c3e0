load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    options = {
        "explore_test": {"size": "large"},
    },
    deps = [
        "//engine/base:random",
        "//engine/wire",
        "//sim/explore",
    ],
)
