load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    data = ["//engine/birth:README.md"],
    deps = [
        "//engine/base:random",
        "//engine/birth",
        "//engine/locks",
        "//engine/types",
        "//engine/wire",
    ],
)
