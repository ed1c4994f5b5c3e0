load("//tests/mutants:mutant.bzl", "test_of_mutants")

test_of_mutants(
    name = "checkers_test",
    deps = [
        "//engine:cluster_time",
        "//engine:demand",
        "//engine:ids",
        "//engine:instant",
        "//engine:member",
        "//engine:request",
        "//engine:saved_state",
        "//engine:shared_bytes",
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
        "//engine:command",
        "//engine:ids",
        "//engine:saved_state",
        "//sim/judge:kicked",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "session_lengths_test",
    size = "small",
    srcs = ["session_lengths_test.cc"],
    deps = [
        "//engine:command",
        "//engine:ids",
        "//engine:saved_state",
        "//sim/judge:session_lengths",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "endings_test",
    size = "small",
    deps = [
        "//engine:ids",
        "//sim/judge:endings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "election_checkers_test",
    size = "small",
    deps = [
        "//engine:ids",
        "//engine:saved_state",
        "//sim/judge:election_checkers",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "belief_checkers_test",
    size = "small",
    deps = [
        "//engine:action",
        "//engine:ids",
        "//engine:instant",
        "//engine:request",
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
        "//engine:command",
        "//engine:demand",
        "//engine:ids",
        "//engine:request",
        "//sim/judge:grant_order",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "majority_reports_test",
    size = "small",
    deps = [
        "//engine:ids",
        "//engine:instant",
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
        "//engine:cluster_time",
        "//engine:command",
        "//engine:ids",
        "//engine:request",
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
        "//engine:action",
        "//engine:cluster_time",
        "//engine:command",
        "//engine:event",
        "//engine:ids",
        "//engine:node",
        "//engine:request",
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
