load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/storage",
        "//engine/types",
        "//io/api",
        "//io/service",
        "//tests/io/testing",
    ],
)
