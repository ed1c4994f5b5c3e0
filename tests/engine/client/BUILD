load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_library(
    name = "lone_client",
    testonly = True,
    srcs = ["lone_client.cc"],
    hdrs = ["lone_client.h"],
    deps = [
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/client",
        "//engine/wire:message",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

test_of_mutants(
    name = "belief_test",
    size = "small",
    deps = [
        ":lone_client",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/client",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "client_test",
    size = "small",
    srcs = ["client_test.cc"],
    deps = [
        ":lone_client",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/client",
        "//engine/wire:message",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "client_requests_test",
    size = "small",
    deps = [
        ":lone_client",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/client",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
