load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/base:random",
        "//engine/node",
        "//engine/types",
        "//io/os",
        "//io/service",
        "//io/telemetry",
        "//tests/io/testing",
    ],
)
