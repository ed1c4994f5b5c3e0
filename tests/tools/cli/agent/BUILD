package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "flag_names_test",
    size = "small",
    srcs = ["flag_names_test.cc"],
    deps = [
        "//tools/cli/agent:flag_names",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "state_place_test",
    size = "small",
    srcs = ["state_place_test.cc"],
    deps = [
        "//tools/cli/agent:state_place",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "log_output_test",
    size = "small",
    srcs = ["log_output_test.cc"],
    deps = [
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/os:socket",
        "//tools/base:json_text",
        "//tools/cli/agent:log_output",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

# "external": it reads a page from the tree.
cc_test(
    name = "config_file_test",
    size = "small",
    srcs = ["config_file_test.cc"],
    tags = ["external"],
    deps = [
        "//tests/purity:source_tree",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
