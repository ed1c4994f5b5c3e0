load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_test(
    name = "agenda_test",
    srcs = ["agenda_test.cc"],
    deps = [
        "//sim/world:agenda",
        "//sim/world:instant",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "chance_test",
    srcs = ["chance_test.cc"],
    deps = [
        "//sim/world:chance",
        "//sim/world:choices",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "choices_test",
    srcs = ["choices_test.cc"],
    deps = [
        "//sim/world:chance",
        "//sim/world:choices",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "clock_test",
    deps = [
        "//engine/types:instant",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:instant",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "disk_test",
    deps = [
        "//engine/types:action",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:disk",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "network_test",
    deps = [
        "//engine/types:address",
        "//engine/types:event",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:fault",
        "//sim/world:instant",
        "//sim/world:network",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
