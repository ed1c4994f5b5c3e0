load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_test(
    name = "ids_test",
    size = "small",
    srcs = ["ids_test.cc"],
    deps = [
        "//engine:ids",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "sharded_map_test",
    size = "small",
    srcs = ["sharded_map_test.cc"],
    deps = [
        "//engine:sharded_map",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "random_test",
    size = "small",
    srcs = ["random_test.cc"],
    deps = [
        "//engine:random",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "address_test",
    size = "small",
    srcs = ["address_test.cc"],
    deps = [
        "//engine:address",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "cluster_time_test",
    size = "small",
    srcs = ["cluster_time_test.cc"],
    deps = [
        "//engine:cluster_time",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "instant_test",
    size = "small",
    srcs = ["instant_test.cc"],
    deps = [
        "//engine:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "saved_state_test",
    size = "small",
    srcs = ["saved_state_test.cc"],
    deps = [
        "//engine:ids",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "options_test",
    size = "small",
    srcs = ["options_test.cc"],
    deps = [
        "//engine:address",
        "//engine:limits",
        "//engine:options",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "narrow_message",
    testonly = True,
    hdrs = ["narrow_message.h"],
    visibility = ["//tests/engine:__subpackages__"],
    deps = [
        "//engine:check",
        "//engine/wire:message",
    ],
)

cc_library(
    name = "test_cluster",
    testonly = True,
    srcs = ["test_cluster.cc"],
    hdrs = ["test_cluster.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine:check",
        "//engine:node",
        "//engine:overloaded",
        "//engine:saved_state",
        "//engine/storage:memory_file",
        "//sim/world:agenda",
        "//sim/world:instant",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

test_of_mutants(
    name = "majority_test",
    size = "small",
    deps = [
        ":test_cluster",
        "//engine:ids",
        "//engine:instant",
        "//engine:majority_watch",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine:saved_state",
        "//engine:survival",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "survival_test",
    srcs = ["survival_test.cc"],
    deps = [
        ":test_cluster",
        "//engine:survival",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "observer_test",
    size = "small",
    srcs = ["observer_test.cc"],
    deps = [
        ":test_cluster",
        "//engine:observer",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "strangers_test",
    deps = [
        ":test_cluster",
        "//engine:address",
        "//engine:event",
        "//engine:ids",
        "//engine:limits",
        "//engine:member",
        "//engine:node",
        "//engine:request",
        "//engine/membership:member_proofs",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//tests/engine/wire:message_generator",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "births_test",
    size = "medium",
    deps = [
        ":test_cluster",
        "//engine:address",
        "//engine:event",
        "//engine:ids",
        "//engine:memory",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine:random",
        "//engine:request",
        "//engine:saved_state",
        "//engine/consensus",
        "//engine/consensus:quorum",
        "//engine/locks:token_counter",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "old_state_test",
    size = "medium",
    deps = [
        ":test_cluster",
        "//engine:ids",
        "//engine:memory",
        "//engine:node",
        "//engine:options",
        "//engine:random",
        "//engine:request",
        "//engine:saved_state",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "merge_test",
    size = "medium",
    deps = [
        ":test_cluster",
        "//engine:address",
        "//engine:cluster_time",
        "//engine:command",
        "//engine:event",
        "//engine:ids",
        "//engine:limits",
        "//engine:memory",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine:random",
        "//engine:request",
        "//engine/consensus",
        "//engine/locks:lock_table",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "cluster_name_test",
    size = "small",
    deps = [
        ":test_cluster",
        "//engine:address",
        "//engine:command",
        "//engine:event",
        "//engine:ids",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "loopback_test",
    size = "small",
    deps = [
        ":test_cluster",
        "//engine:address",
        "//engine:event",
        "//engine:ids",
        "//engine:member",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine:request",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "leave_test",
    deps = [
        ":test_cluster",
        "//engine:memory",
        "//engine:node",
        "//engine:options",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "orders_test",
    size = "small",
    deps = [
        ":test_cluster",
        "//engine:ids",
        "//engine:member",
        "//engine:node",
        "//engine:request",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

# What it includes of ours is its point.
cc_library(
    name = "minimal_driver",
    testonly = True,
    hdrs = ["minimal_driver.h"],
    deps = [
        "//engine:action",
        "//engine:event",
        "//engine:node",
    ],
)

cc_test(
    name = "minimal_driver_test",
    size = "small",
    srcs = ["minimal_driver_test.cc"],
    deps = [
        ":minimal_driver",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "node_test",
    deps = [
        ":test_cluster",
        "//engine:action",
        "//engine:command",
        "//engine:event",
        "//engine:node",
        "//engine:random",
        "//engine/locks:token_counter",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "witness_test",
    size = "small",
    srcs = ["witness_test.cc"],
    deps = [
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:saved_state",
        "//engine:witness",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "watch_test",
    deps = [
        ":test_cluster",
        "//engine:limits",
        "//engine:lock_event",
        "//engine:request",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
