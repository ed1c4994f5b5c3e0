load("//tests/mutants:mutant.bzl", "test_of_mutants")

test_of_mutants(
    name = "checkers_test",
    deps = [
        "//engine/types:cluster_time",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/wire:message",
        "//sim/judge:checkers",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "departure_test",
    size = "small",
    deps = [
        "//sim/judge:departure",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "kicked_test",
    size = "small",
    srcs = ["kicked_test.cc"],
    deps = [
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//sim/judge:kicked",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "session_lengths_test",
    size = "small",
    srcs = ["session_lengths_test.cc"],
    deps = [
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//sim/judge:session_lengths",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "endings_test",
    size = "small",
    deps = [
        "//engine/types:ids",
        "//sim/judge:endings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "election_checkers_test",
    size = "small",
    deps = [
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//sim/judge:election_checkers",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "belief_checkers_test",
    size = "small",
    deps = [
        "//engine/types:action",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:request",
        "//sim/judge:belief_checkers",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "grant_order_test",
    size = "small",
    deps = [
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:request",
        "//sim/judge:grant_order",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "majority_reports_test",
    size = "small",
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//sim/judge:majority_reports",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "lock_model_test",
    srcs = ["lock_model_test.cc"],
    deps = [
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:request",
        "//engine/locks:lock_table",
        "//sim/judge:lock_model",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "judge_test",
    size = "small",
    deps = [
        "//engine/types:action",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/client",
        "//engine/consensus",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/judge",
        "//sim/judge:convergence",
        "//sim/judge:lock_model",
        "//sim/world",
        "//sim/world:choices",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "lock_stories_test",
    srcs = ["lock_stories_test.cc"],
    deps = [
        "//sim/judge:lock_stories",
        "@com_google_googletest//:gtest_main",
    ],
)
