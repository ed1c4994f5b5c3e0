# Scripted runs with their traces: see README.md.

load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_library(
    name = "replay",
    testonly = True,
    srcs = ["replay.cc"],
    hdrs = ["replay.h"],
    deps = [
        "//sim/run:plan",
        "//sim/world:choices",
        "//tools/simulator:campaign",
        "//tools/simulator:isolated",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "script",
    testonly = True,
    srcs = ["script.cc"],
    hdrs = ["script.h"],
    deps = [
        ":replay",
        "//engine/types:action",
        "//engine/types:cluster_time",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/client",
        "//engine/consensus",
        "//engine/locks:lock_table",
        "//sim/judge",
        "//sim/world",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:describe",
        "//sim/world:host",
        "//sim/world:instant",
        "//sim/world:network",
        "//sim/world:trace",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "run_scenario",
    testonly = True,
    srcs = ["run_scenario.cc"],
    hdrs = ["run_scenario.h"],
    deps = [
        ":script",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

test_of_mutants(
    name = "scenario_test",
    data = glob(["*.txt"]),
    deps = [
        ":run_scenario",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest",
    ],
)

cc_test(
    name = "script_test",
    size = "small",
    srcs = ["script_test.cc"],
    deps = [
        ":script",
        ":run_scenario",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "replay_test",
    srcs = ["replay_test.cc"],
    deps = [
        ":replay",
        ":script",
        ":run_scenario",
        "//engine/base:check",
        "//sim/run:plan",
        "//sim/run:runner",
        "//sim/world",
        "//sim/world:choices",
        "//sim/world:clock",
        "//tools/simulator:shrinking",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
