load("//tests/mutants:mutant.bzl", "test_of_mutants")

test_of_mutants(
    name = "replay_test",
    size = "medium",
    deps = [
        "//engine/base:random",
        "//engine/record:steps",
        "//io/os:clock",
        "//io/os:wait_deadline",
        "//io/record:replay",
        "//io/record:segment",
        "//io/record:step_recorder",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
