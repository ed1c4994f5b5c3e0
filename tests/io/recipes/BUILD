load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/os",
        "//io/recipes",
        "//tests/io/testing",
    ],
)
