package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "memory_text_test",
    size = "small",
    srcs = ["memory_text_test.cc"],
    deps = [
        "//engine/types:address",
        "//io/telemetry:agent_status",
        "//tools/cli/client:memory_text",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
