package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "acceptor_test",
    size = "small",
    srcs = ["acceptor_test.cc"],
    deps = [
        "//engine/types:address",
        "//io/os:acceptor",
        "//io/os:descriptors",
        "//io/os:socket",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "clock_test",
    size = "small",
    srcs = ["clock_test.cc"],
    deps = [
        "//engine/base:random",
        "//io/os:clock",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "escape_test",
    size = "small",
    srcs = ["escape_test.cc"],
    deps = [
        "//io/os:escape",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "event_loop_test",
    size = "small",
    srcs = ["event_loop_test.cc"],
    deps = [
        "//io/os:event_loop",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "frame_test",
    size = "small",
    srcs = ["frame_test.cc"],
    deps = [
        "//engine/base:random",
        "//io/os:frame_reader",
        "//io/os:frame_writer",
        "//io/os:socket",
        "@com_google_googletest//:gtest_main",
    ],
)

# Whether --config=tsan sees what it should, and no more.
cc_test(
    name = "thread_sanitizer_test",
    size = "small",
    srcs = ["thread_sanitizer_test.cc"],
    deps = [
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
