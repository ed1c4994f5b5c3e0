load("//tests/mutants:mutant.bzl", "test_of_mutants")

test_of_mutants(
    name = "checkpoint_test",
    size = "medium",
    deps = [
        "//engine/base:random",
        "//engine/record:checkpoint",
        "//engine/record:steps",
        "//sim/run:runner",
        "//sim/world:trace",
        "//sim/world:world",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
