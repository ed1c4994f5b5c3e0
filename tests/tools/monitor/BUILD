cc_test(
    name = "metrics_test",
    size = "small",
    srcs = ["metrics_test.cc"],
    data = ["//tools:monitoring.md"],
    deps = [
        "//engine/types:member",
        "//io/telemetry:agent_status",
        "//tools/monitor:metrics",
        "//tools/monitor:process_use",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "http_server_test",
    size = "small",
    srcs = ["http_server_test.cc"],
    deps = [
        "//engine/types:address",
        "//io/os:socket",
        "//tests/io/testing:connect_from",
        "//tools/monitor:http_server",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
