load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/types",
        "//io/telemetry",
        "//tools/agent/json",
    ],
)
