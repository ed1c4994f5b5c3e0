load("//tests/mutants:mutant.bzl", "test_of_mutants")

test_of_mutants(
    name = "birth_test",
    size = "small",
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/wire:outbox",
        "//engine/base:random",
        "//engine/birth",
        "//engine/locks:token_counter",
        "//engine/wire:message",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "loss_proof_test",
    size = "small",
    deps = [
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/types:saved_state",
        "//engine/birth:loss_proof",
        "//engine/wire:message",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "survivors_test",
    size = "small",
    deps = [
        "//engine/types:instant",
        "//engine/birth:survivors",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "merge_test",
    size = "small",
    deps = [
        "//engine/types:address",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/birth:merge",
        "//engine/locks:succession",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "witness_test",
    size = "small",
    srcs = ["witness_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:saved_state",
        "//engine/birth:witness",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
