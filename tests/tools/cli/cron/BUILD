load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = ["//tools/cli/cron"],
)
