package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "question_queue_test",
    size = "small",
    srcs = ["question_queue_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:request",
        "//io/service:question_queue",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "renewal_schedule_test",
    size = "small",
    srcs = ["renewal_schedule_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//io/service:renewal_schedule",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "administration_test",
    size = "medium",
    srcs = ["administration_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:member",
        "//io/service:administration",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
