load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "election_test",
    size = "medium",
    srcs = ["election_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/recipes:election",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "fence_guard_test",
    size = "small",
    deps = [
        "//tests/io/testing:watched_save",
        "//engine/types:ids",
        "//io/recipes:fence_guard",
        "@com_google_absl//absl/status",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "recipes_test",
    srcs = ["recipes_test.cc"],
    size = "medium",
    deps = [
        "//tests/io/testing:members",
        "//tests/io/testing:three_members",
        "//io/recipes:barrier",
        "//io/api:coordinator",
        "//io/recipes:cron",
        "//io/recipes:election",
        "//io/recipes:work_queue",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "cron_schedule_test",
    size = "small",
    deps = [
        "//io/recipes:cron_schedule",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
