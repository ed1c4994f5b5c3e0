load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/holder",
        "//engine/types",
        "//sim/agents",
    ],
)
