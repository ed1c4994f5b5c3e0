load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    options = {
        "runner_test": {"size": "large", "shard_count": 4},
    },
    deps = [
        "//sim/calm",
        "//sim/checkers",
        "//sim/faults",
        "//sim/jobs",
        "//sim/judge",
        "//sim/model",
        "//sim/run",
        "//sim/run:shrink",
        "//sim/world",
    ],
)
