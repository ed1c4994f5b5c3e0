# Real processes on loopback. Exclusive: each measures time, and three agents
# and their clients fill a small machine.

cc_library(
    name = "with_agents",
    testonly = True,
    hdrs = ["with_agents.h"],
    deps = [
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

cc_test(
    name = "cluster_test",
    srcs = ["cluster_test.cc"],
    tags = ["exclusive"],
    deps = [
        "//engine/types:ids",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "key_test",
    srcs = ["key_test.cc"],
    tags = ["exclusive"],
    deps = [
        "//io/secure:key_ring",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "service_test",
    srcs = ["service_test.cc"],
    tags = ["exclusive"],
    deps = [
        "//io/os:socket",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "durable_test",
    srcs = ["durable_test.cc"],
    data = [":failing_sync.so"],
    tags = ["exclusive"],
    deps = [
        "//engine/types:ids",
        "//io/api:coordinator",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_binary(
    name = "failing_sync.so",
    testonly = True,
    srcs = ["failing_sync.cc"],
    linkshared = True,
)

cc_library(
    name = "recorded_client",
    testonly = True,
    srcs = ["recorded_client.cc"],
    hdrs = ["recorded_client.h"],
    deps = [
        "//engine/types:ids",
        "//engine/base:random",
        "//engine/types:request",
        "//io/os:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "//sim/clients:history",
        "//sim/world:instant",
        "//tools/base:interrupt",
        "//tools/cli/client:ask",
        "//tools/cli/run:belief_watch",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# With --seconds=N for as long as one likes: see the file.
cc_binary(
    name = "odd_machine.so",
    testonly = True,
    srcs = ["odd_machine.cc"],
    linkshared = True,
)

cc_test(
    name = "faults_test",
    tags = ["exclusive"],
    deps = [":faults"],
)

# Sanitizers allow no library before theirs.
cc_test(
    name = "soak_test",
    args = [
        "--deployed",
        "--seconds=60",
    ],
    tags = [
        "exclusive",
        "uninstrumented",
    ],
    deps = [":faults"],
)

cc_library(
    name = "faults",
    testonly = True,
    srcs = ["faults_test.cc"],
    data = [
        ":embedded_member",
        ":odd_machine.so",
    ],
    visibility = ["//tools:__pkg__"],
    alwayslink = True,
    deps = [
        ":own_network",
        ":recorded_client",
        ":soak_report",
        "//engine/base:check",
        "//engine/base:random",
        "//io/os:wait_deadline",
        "//sim/clients:history",
        "//sim/clients:linearizability",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "//tools/secure:authority",
        "@cli11//:cli11",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

cc_test(
    name = "majority_test",
    srcs = ["majority_test.cc"],
    tags = ["exclusive"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "admin_test",
    srcs = ["admin_test.cc"],
    tags = ["exclusive"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "leave_test",
    srcs = ["leave_test.cc"],
    tags = ["exclusive"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "command_line_test",
    srcs = ["command_line_test.cc"],
    deps = [
        ":with_agents",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "run_command_test",
    srcs = ["run_command_test.cc"],
    tags = ["exclusive"],
    deps = [
        ":with_agents",
        "//tools/base:child_process",
        "//tools/base:interrupt",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "demo_test",
    srcs = ["demo_test.cc"],
    data = ["//tools:demo"],
    tags = ["exclusive"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "time_lock_test",
    srcs = ["time_lock_test.cc"],
    data = ["//tools:time_lock"],
    tags = ["exclusive"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "agent_log_test",
    srcs = ["agent_log_test.cc"],
    deps = [
        "//io/os:socket",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "memory_test",
    srcs = ["memory_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/types:options",
        "//io/disk:state_dir",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "split_test",
    srcs = ["split_test.cc"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
    ],
)

cc_test(
    name = "monitor_test",
    srcs = ["monitor_test.cc"],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "listing_test",
    srcs = ["listing_test.cc"],
    deps = [
        ":with_agents",
        "//io/os:escape",
        "//tools/base:child_process",
        "//tools/base:json_text",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "terms_test",
    srcs = ["terms_test.cc"],
    deps = [
        ":with_agents",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "own_network",
    srcs = ["own_network.cc"],
    hdrs = ["own_network.h"],
    testonly = True,
    deps = [
        "//engine/base:check",
        "//tools/base:child_process",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "soak_report",
    srcs = ["soak_report.cc"],
    hdrs = ["soak_report.h"],
    testonly = True,
    deps = [
        "//engine/base:check",
        "//sim/clients:history",
        "//tools/cli/run:belief_watch",
        "//tools/monitor:process_use",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
    ],
)

cc_test(
    name = "soak_report_test",
    size = "small",
    srcs = ["soak_report_test.cc"],
    deps = [
        ":soak_report",
        "//io/os:socket",
        "@com_google_googletest//:gtest_main",
    ],
)

sh_test(
    name = "deployment_test",
    srcs = ["deployment_test.sh"],
    data = [
        "deployment_test.py",
        "//tests/sim/report:browser.py",
        "//tools:cachalot",
        "//tools/install:kubernetes.yaml",
        "//tools/monitor:alerts.yaml",
        "//tools/monitor:dashboard.json",
    ],
    tags = ["exclusive"],
)

cc_binary(
    name = "embedded_member",
    srcs = ["embedded_member.cc"],
    testonly = True,
    deps = [
        "//engine/base:check",
        "//io/api:embedded_coordinator",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:words",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)
