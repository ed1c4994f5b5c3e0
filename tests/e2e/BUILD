load("//tests:stages.bzl", "SECOND_STAGE")
load("//tools/build:room.bzl", "ABSEIL", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# Real processes on loopback.

room(
    name = "testing",
    exclude = [
        "embedded_member.cc",
        "failing_sync.cc",
        "hanging_log.cc",
        "no_subreaper.cc",
        "odd_machine.cc",
    ],
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/storage",
        "//engine/types",
        "//io/local",
        "//sim/clients",
        "//sim/world:describe",
        "//tools/agent/monitor",
        "//tools/base",
        "//tools/cli/client",
        "//tools/cli/run",
        "//tools/dev/harness",
        "@com_google_googletest//:gtest",
    ],
)

room_tests(
    name = "tests",
    exclude = ["faults_test.cc"],
    data = [
        ":failing_sync.so",
        "//tools:demo",
        "//tools:time_lock",
    ],
    options = {"run_command_test": {"shard_count": 2}},
    deps = [
        ":testing",
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/disk",
        "//io/os",
        "//io/secure",
        "//tools/base",
        "//tools/dev/harness",
        "@nlohmann_json//:json",
    ],
)

cc_binary(
    name = "failing_sync.so",
    testonly = True,
    srcs = ["failing_sync.cc"],
    linkshared = True,
)

room(
    name = "hanging_log",
    srcs = ["hanging_log.cc"],
    hdrs = [],
)

cc_binary(
    name = "hanging_log.so",
    testonly = True,
    srcs = [":hanging_log_srcs"],
    linkshared = True,
)

room(
    name = "no_subreaper",
    srcs = ["no_subreaper.cc"],
    hdrs = [],
)

cc_binary(
    name = "no_subreaper.so",
    testonly = True,
    srcs = [":no_subreaper_srcs"],
    linkshared = True,
)

cc_binary(
    name = "odd_machine.so",
    testonly = True,
    srcs = ["odd_machine.cc"],
    linkshared = True,
)

# With --seconds=N for as long as one likes: see the file.
room(
    name = "faults",
    srcs = ["faults_test.cc"],
    hdrs = [],
    alwayslink = True,
    data = [
        ":embedded_member",
        ":odd_machine.so",
    ],
    visibility = ["//tools:__pkg__"],
    deps = [
        ":testing",
        "//engine/base",
        "//engine/base:random",
        "//io/os",
        "//sim/clients",
        "//tests/runner",
        "//tools/base",
        "//tools/base:flags",
        "//tools/cli/secure",
        "//tools/dev/harness",
        "@cli11//:cli11",
        "@com_google_googletest//:gtest",
    ],
)

cc_test(
    name = "faults_test",
    deps = [":faults"],
)

# Sanitizers allow no library before theirs.
cc_test(
    name = "soak_test",
    args = [
        "--deployed",
        "--seconds=60",
    ],
    tags = ["uninstrumented"],
    deps = [":faults"],
)

[sh_test(
    name = name,
    srcs = ["deployment_test.sh"],
    args = args,
    data = [
        "deployment_test.py",
        "//tests/runner:needs",
        "//tests/sim/report:browser.py",
        "//tools:cachalot",
        "//tools/agent/monitor:alerts.yaml",
        "//tools/agent/monitor:dashboard.json",
        "//tools/install:kubernetes.yaml",
    ],
    tags = tags,
) for name, args, tags in [
    ("deployment_test", [], []),
    ("browser_test", ["BrowserTest"], SECOND_STAGE),
]]

cc_binary(
    name = "embedded_member",
    testonly = True,
    srcs = ["embedded_member.cc"],
    deps = ABSEIL + [
        "//engine/base",
        "//io/api",
        "//tools/base",
    ],
)

# The manual's table of how a run ends, for each way to start one.
sh_test(
    name = "run_end_test",
    srcs = ["run_end_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tools:cachalot",
        "//tools/docs:scheduled-jobs.md",
    ],
)

# No process of a job outlives its lock.
sh_test(
    name = "job_test",
    srcs = ["job_test.py"],
    data = [
        ":hanging_log.so",
        ":no_subreaper.so",
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
    shard_count = 3,
)

sh_test(
    name = "cgroup_test",
    srcs = ["cgroup_test.py"],
    data = [
        "job_test.py",
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
    tags = [
        "manual",
        "no-sandbox",
    ],
)

sh_test(
    name = "system_crontab_test",
    srcs = ["system_crontab_test.py"],
    data = [
        "crontab_test.py",
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
    tags = ["no-sandbox"],  # which has only one user
)

sh_test(
    name = "wrong_clock_test",
    srcs = ["wrong_clock_test.py"],
    data = [
        ":odd_machine.so",
        "//tests/released:survey.py",
        "//tools:cachalot",
    ],
)

sh_test(
    name = "setuid_test",
    srcs = ["setuid_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
    tags = ["no-sandbox"],  # which has only one user
)

sh_test(
    name = "strangers_test",
    srcs = ["strangers_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
        "//tools/install:compose.yaml",
        "//tools/install:kubernetes.yaml",
        "//tools/install/debian:cachalot.toml",
        "//tools/release:image_config.json",
    ],
    tags = ["no-sandbox"],
)

sh_test(
    name = "crontab_files_test",
    srcs = ["crontab_files_test.py"],
    data = [
        "crontab_test.py",
        "//tests/released:survey.py",
        "//tools:cachalot",
        "//tools/install/debian:cachalot-crontab.service",
    ],
)

sh_test(
    name = "debian_cron_test",
    srcs = ["debian_cron_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tools:cachalot",
        "//tools/docs",
    ],
    tags = [
        "manual",
        "no-sandbox",
    ],
)

sh_test(
    name = "operations_test",
    srcs = ["operations_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
    tags = ["no-sandbox"],  # which has only one user
)

sh_test(
    name = "zones_test",
    srcs = ["zones_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tools:cachalot",
    ],
)

[sh_test(
    name = name,
    srcs = [name + ".py"],
    data = [
        "runbook.py",
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
    visibility = ["//tests:__pkg__"],
) for name in [
    "backups_test",
    "default_directory_test",
    "destructive_commands_test",
    "failover_test",
    "full_disk_test",
    "orders_test",
    "recovery_test",
    "script_lock_test",
    "stored_values_test",
]]

[sh_test(
    name = name,
    srcs = [name + ".py"],
    data = [
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
) for name in [
    "check_config_test",
    "crontab_test",
    "dev_agent_test",
    "monitor_flood_test",
    "scheduled_jobs_test",
    "warnings_test",
]]
