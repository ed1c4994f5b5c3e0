cc_test(
    name = "histogram_test",
    size = "small",
    srcs = ["histogram_test.cc"],
    deps = [
        "//tools/benchmark:histogram",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "pair_workload_test",
    srcs = ["pair_workload_test.cc"],
    tags = ["exclusive"],  # three threads and an agent
    deps = [
        "//tools/benchmark:cost_workload",
        "//tools/benchmark:pair_workload",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
