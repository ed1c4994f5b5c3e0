load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base:random",
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/local",
        "//io/os",
        "//tests/io/secure:testing",
        "//tests/io/testing",
    ],
)
