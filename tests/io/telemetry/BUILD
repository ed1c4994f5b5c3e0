package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "log_test",
    size = "small",
    srcs = ["log_test.cc"],
    deps = [
        "//tests/io/testing:kept_log",
        "//engine/types:address",
        "//engine/types:instant",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "log_observer_test",
    size = "small",
    srcs = ["log_observer_test.cc"],
    deps = [
        "//tests/io/testing:kept_log",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/types:survival",
        "//io/telemetry:agent_status",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/telemetry:log_observer",
        "//io/service:service_log",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "flap_filter_test",
    size = "small",
    srcs = ["flap_filter_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/types:observer",
        "//io/telemetry:flap_filter",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "split_text_test",
    size = "small",
    srcs = ["split_text_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:observer",
        "//io/telemetry:split_text",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "survival_text_test",
    size = "small",
    srcs = ["survival_text_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:survival",
        "//io/telemetry:survival_text",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "meter_test",
    size = "small",
    srcs = ["meter_test.cc"],
    deps = [
        "//engine/base:random",
        "//io/telemetry:meter",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
