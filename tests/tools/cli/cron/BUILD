load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/jobs",
        "//engine/types",
        "//tools/cli/cron",
        "//tools/cli/cron:readers",
    ],
)
