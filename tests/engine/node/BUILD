load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = [
    "//tests:__subpackages__",
])

test_of_mutants(
    name = "majority_test",
    size = "small",
    deps = [
        "//tests/engine/testing:test_cluster",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/birth:majority_watch",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/types:saved_state",
        "//engine/types:survival",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:survival",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "observer_test",
    size = "small",
    srcs = ["observer_test.cc"],
    deps = [
        "//tests/engine/testing:test_cluster",
        "//engine/types:observer",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "strangers_test",
    deps = [
        "//tests/engine/testing:test_cluster",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:request",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/types:saved_state",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/types:saved_state",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:memory",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:address",
        "//engine/types:command",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/types:request",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:memory",
        "//engine/node:node",
        "//engine/types:options",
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
        "//tests/engine/testing:test_cluster",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "minimal_driver_test",
    size = "small",
    srcs = ["minimal_driver_test.cc"],
    deps = [
        "//tests/engine/testing:minimal_driver",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "node_test",
    deps = [
        "//tests/engine/testing:test_cluster",
        "//engine/types:action",
        "//engine/types:command",
        "//engine/types:event",
        "//engine/node:node",
        "//engine/base:random",
        "//engine/locks:token_counter",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "watch_test",
    deps = [
        "//tests/engine/testing:test_cluster",
        "//engine/types:limits",
        "//engine/types:lock_event",
        "//engine/types:request",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
