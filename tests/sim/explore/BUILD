load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_test(
    name = "explore_test",
    size = "large",
    srcs = ["explore_test.cc"],
    deps = [
        "//engine/base:random",
        "//sim/explore:choice",
        "//sim/explore:explorer",
        "//sim/explore:small_world",
        "//sim/explore:story",
        "//sim/explore:turn_cache",
        "//sim/explore:walker",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "founders_test",
    size = "medium",
    deps = [
        "//sim/explore:choice",
        "//sim/explore:explorer",
        "//sim/explore:machine",
        "//sim/explore:small_world",
        "//sim/explore:walker",
        "@com_google_googletest//:gtest_main",
    ],
)
