load("//tools/build:room_tests.bzl", "room_tests")

sh_test(
    name = "bazel_wrapper_test",
    size = "small",
    srcs = ["bazel_wrapper_test.sh"],
    data = [
        "//:.bazeliskrc",
        "//tests/runner:needs",
        "//tools:wrapper",
    ],
)

room_tests(
    name = "tests",
    data = ["//tools/docs:log-events.md"],
    deps = ["//io/telemetry"],
)
