load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_test(
    name = "local_test",
    size = "medium",
    srcs = ["local_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/os:socket",
        "//io/local:client",
        "//io/local:path",
        "//io/local:protocol",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "path_test",
    size = "small",
    srcs = ["path_test.cc"],
    deps = [
        "//io/os:socket",
        "//io/local:path",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "access_test",
    size = "medium",
    deps = [
        "//io/api:coordinator",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "//io/local:access_rules",
        "//io/local:client",
        "//tests/io/testing:connect_from",
        "//tests/io/secure:test_authority",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
