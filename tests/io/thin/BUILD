load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = ["member_or_client.h"],
    deps = [
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/recipes",
        "//io/telemetry",
        "//io/thin",
        "//tests/io/testing",
    ],
)
