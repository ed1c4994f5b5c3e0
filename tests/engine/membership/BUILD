load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_library(
    name = "membership_network",
    testonly = True,
    srcs = ["membership_network.cc"],
    hdrs = ["membership_network.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/types:options",
        "//engine/types:origin",
        "//engine/wire:outbox",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/membership",
        "//engine/membership:member_list",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/world:agenda",
        "//sim/world:instant",
        "//tests/engine/testing:narrow_message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

test_of_mutants(
    name = "membership_test",
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/wire:outbox",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/membership",
        "//engine/membership:probe",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "members_test",
    srcs = ["members_test.cc"],
    deps = [
        ":membership_network",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/types:options",
        "//engine/membership",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "member_list_test",
    srcs = ["member_list_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/membership:member_list",
        "//engine/wire:message",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "gossip_test",
    srcs = ["gossip_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/membership:gossip",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "timing_test",
    srcs = ["timing_test.cc"],
    deps = [
        "//engine/types:options",
        "//engine/membership:timing",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "rota_test",
    srcs = ["rota_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/base:random",
        "//engine/membership:rota",
        "@com_google_absl//absl/container:btree",
        "@com_google_googletest//:gtest_main",
    ],
)

[cc_test(
    name = leaf + "_test",
    srcs = [leaf + "_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/membership:" + leaf,
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
) for leaf in [
    "answer_limit",
    "probe",
    "relays",
    "suspicion",
]]
