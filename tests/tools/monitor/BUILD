load("//tests:stages.bzl", "SECOND_STAGE")
load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    data = ["//tools/docs:monitoring.md"],
    deps = [
        "//engine/types",
        "//io/os",
        "//io/telemetry",
        "//tests/io/testing",
        "//tools/monitor",
    ],
)

sh_test(
    name = "alerts_test",
    srcs = ["alerts_test.sh"],
    data = [
        "alerts_test.yaml",
        "//tools/monitor:alerts.yaml",
    ],
    tags = SECOND_STAGE,
)
