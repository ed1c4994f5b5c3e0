load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "resolver_test",
    size = "small",
    srcs = ["resolver_test.cc"],
    deps = [
        "//io/discovery:resolver",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "host_port_test",
    size = "small",
    srcs = ["host_port_test.cc"],
    deps = [
        "//io/discovery:host_port",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "seeds_test",
    size = "small",
    deps = [
        "//tests/io/testing:scripted_network",
        "//engine/types:limits",
        "//io/discovery:seeds",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "endpoints_test",
    size = "small",
    deps = [
        "//tests/io/testing:scripted_names",
        "//tests/io/testing:scripted_network",
        "//io/discovery:endpoints",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "seed_resolver_test",
    size = "small",
    deps = [
        "//tests/io/testing:scripted_names",
        "//io/discovery:seed_resolver",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "local_network_test",
    size = "small",
    deps = [
        "//engine/types:address",
        "//io/discovery:local_network",
        "@com_google_googletest//:gtest_main",
    ],
)
