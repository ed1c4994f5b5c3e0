load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = [
    "//tests:__subpackages__",
])

test_of_mutants(
    name = "reachability_test",
    size = "small",
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:observer",
        "//io/net:reachability",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "peer_watch_test",
    size = "small",
    deps = [
        "//tests/io/testing:kept_log",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/net:peer_watch",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "transport_test",
    size = "small",
    deps = [
        "//tests/io/testing:transport_fixture",
        "//engine/types:limits",
        "//io/net:transport",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "secure_transport_test",
    size = "small",
    deps = [
        "//tests/io/testing:connect_from",
        "//tests/io/testing:transport_fixture",
        "//engine/types:limits",
        "//io/net:transport",
        "//io/secure:key_ring",
        "//tests/io/secure:test_authority",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
