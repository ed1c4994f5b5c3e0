load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_library(
    name = "parts",
    testonly = True,
    srcs = ["parts.cc"],
    hdrs = ["parts.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/consensus:log",
        "//engine/wire:codec",
    ],
)

test_of_mutants(
    name = "log_test",
    size = "small",
    deps = [
        ":parts",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/consensus:log",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "quorum_test",
    size = "small",
    srcs = ["quorum_test.cc"],
    deps = [
        ":parts",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/consensus:quorum",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "voters_test",
    size = "small",
    srcs = ["voters_test.cc"],
    deps = [
        ":parts",
        "//engine/types:saved_state",
        "//engine/consensus:voters",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "lone_consensus",
    testonly = True,
    srcs = ["lone_consensus.cc"],
    hdrs = ["lone_consensus.h"],
    deps = [
        ":parts",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:options",
        "//engine/wire:outbox",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/wire:message",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)

test_of_mutants(
    name = "election_test",
    size = "small",
    deps = [
        ":lone_consensus",
        ":parts",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/wire:outbox",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "replication_test",
    size = "small",
    deps = [
        ":lone_consensus",
        ":parts",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "change_test",
    size = "small",
    deps = [
        ":lone_consensus",
        ":parts",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/wire:outbox",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/wire:message",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "transfer_test",
    size = "small",
    srcs = ["transfer_test.cc"],
    deps = [
        ":lone_consensus",
        ":parts",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/consensus",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "snapshot_test",
    size = "small",
    deps = [
        ":lone_consensus",
        ":parts",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "raft_cluster",
    testonly = True,
    srcs = ["raft_cluster.cc"],
    hdrs = ["raft_cluster.h"],
    deps = [
        ":parts",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:options",
        "//engine/wire:outbox",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/judge:checkers",
        "//sim/judge:complaint",
        "//sim/judge:election_checkers",
        "//sim/world:agenda",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:disk",
        "//sim/world:instant",
        "//tests/engine/testing:narrow_message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)

cc_test(
    name = "raft_cluster_test",
    srcs = ["raft_cluster_test.cc"],
    shard_count = 2,
    deps = [
        ":raft_cluster",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
