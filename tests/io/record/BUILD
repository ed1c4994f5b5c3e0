load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base:random",
        "//engine/record",
        "//engine/record:fingerprint",
        "//io/os",
        "//io/record",
    ],
)
