cc_test(
    name = "table_test",
    size = "small",
    srcs = ["table_test.cc"],
    deps = [
        "//tools/base:table",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "child_process_test",
    size = "small",
    srcs = ["child_process_test.cc"],
    deps = [
        "//tools/base:child_process",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "interrupt_test",
    size = "small",
    srcs = ["interrupt_test.cc"],
    deps = [
        "//tools/base:interrupt",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "words_test",
    size = "small",
    srcs = ["words_test.cc"],
    deps = [
        "//engine/types:request",
        "//tools/base:words",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "json_text_test",
    size = "small",
    srcs = ["json_text_test.cc"],
    deps = [
        "//tools/base:json_text",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "wall_wait_test",
    size = "small",
    srcs = ["wall_wait_test.cc"],
    deps = [
        "//tools/base:wall_wait",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
