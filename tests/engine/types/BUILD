package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "ids_test",
    size = "small",
    srcs = ["ids_test.cc"],
    deps = [
        "//engine/types:ids",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "address_test",
    size = "small",
    srcs = ["address_test.cc"],
    deps = [
        "//engine/types:address",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "cluster_time_test",
    size = "small",
    srcs = ["cluster_time_test.cc"],
    deps = [
        "//engine/types:cluster_time",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "instant_test",
    size = "small",
    srcs = ["instant_test.cc"],
    deps = [
        "//engine/types:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "saved_state_test",
    size = "small",
    srcs = ["saved_state_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "options_test",
    size = "small",
    srcs = ["options_test.cc"],
    deps = [
        "//engine/types:address",
        "//engine/types:limits",
        "//engine/types:options",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
