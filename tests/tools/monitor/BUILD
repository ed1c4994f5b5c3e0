load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    data = ["//tools/docs:monitoring.md"],
    deps = [
        "//engine/types",
        "//io/os",
        "//io/telemetry",
        "//tests/io/testing",
        "//tools/monitor",
    ],
)
