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
        "//tools/agent/monitor",
    ],
)

sh_test(
    name = "alerts_test",
    srcs = ["alerts_test.sh"],
    data = [
        "alerts_test.yaml",
        "//tools/agent/monitor:alerts.yaml",
    ],
    tags = SECOND_STAGE,
)

# Prometheus beside real agents: six minutes.
sh_test(
    name = "incidents_test",
    size = "large",
    srcs = ["incidents_test.sh"],
    data = [
        "incidents_test.py",
        "monitored_cluster.py",
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
        "//tools/agent/monitor:alerts.yaml",
    ],
    tags = [
        "local",
        "manual",
    ],
)
