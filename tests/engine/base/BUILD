package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "sharded_map_test",
    size = "small",
    srcs = ["sharded_map_test.cc"],
    deps = [
        "//engine/base:sharded_map",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "random_test",
    size = "small",
    srcs = ["random_test.cc"],
    deps = [
        "//engine/base:random",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "checksum_test",
    size = "small",
    srcs = ["checksum_test.cc"],
    deps = [
        "//engine/base:checksum",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
