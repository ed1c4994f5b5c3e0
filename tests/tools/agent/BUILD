load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    options = {
        "config_file_test": {"tags": ["external"]},
    },
    deps = [
        "//io/os",
        "//io/telemetry",
        "//tests/purity:source_tree",
        "//tools/agent",
        "//tools/base",
        "//tools/dev/harness",
    ],
)
