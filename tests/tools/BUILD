sh_test(
    name = "bazel_wrapper_test",
    size = "small",
    srcs = ["bazel_wrapper_test.sh"],
    data = ["//tools:bazel"],
)

cc_test(
    name = "log_page_test",
    size = "small",
    srcs = ["log_page_test.cc"],
    data = ["//tools:README.md"],
    deps = [
        "//io/telemetry:log_event",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
