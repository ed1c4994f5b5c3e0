load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//io/driver",
        "//io/os",
        "//sim/world",
        "//tests/io/secure:testing",
    ],
)
