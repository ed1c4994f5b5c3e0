load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

room(
    name = "parts",
    srcs = ["parts.cc"],
    hdrs = ["parts.h"],
    deps = [
        "//engine/base",
        "//engine/consensus",
        "//engine/types",
        "//engine/wire",
    ],
)

room_tests(
    name = "tests",
    helpers = [
        "lone_consensus.cc",
        "lone_consensus.h",
        "raft_cluster.cc",
        "raft_cluster.h",
    ],
    options = {
        "raft_cluster_test": {"shard_count": 2},
    },
    deps = [
        ":parts",
        "//engine/base",
        "//engine/base:random",
        "//engine/consensus",
        "//engine/types",
        "//engine/wire",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
        "//tests/engine/testing",
    ],
)
