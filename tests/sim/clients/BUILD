load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_test(
    name = "history_test",
    srcs = ["history_test.cc"],
    deps = [
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:request",
        "//sim/clients:history",
        "//sim/world:instant",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "linearizability_test",
    deps = [
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/base:random",
        "//engine/types:request",
        "//sim/clients:history",
        "//sim/clients:linearizability",
        "//sim/judge:demands",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "resource_test",
    srcs = ["resource_test.cc"],
    deps = [
        "//engine/types:ids",
        "//sim/clients:resource",
        "//sim/world",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
