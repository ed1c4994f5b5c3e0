load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    options = {
        "pair_workload_test": {"tags": ["exclusive"]},
    },
    deps = [
        "//tools/benchmark",
        "//tools/harness",
    ],
)
