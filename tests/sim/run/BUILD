load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    options = {
        "runner_test": {"size": "large", "shard_count": 4},
    },
    deps = [
        "//engine/consensus",
        "//engine/node",
        "//engine/types",
        "//sim/calm",
        "//sim/checkers",
        "//sim/clients",
        "//sim/faults",
        "//sim/jobs",
        "//sim/judge",
        "//sim/model",
        "//sim/recovery",
        "//sim/run",
        "//sim/run:shrink",
        "//sim/world",
    ],
)
