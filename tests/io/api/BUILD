load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "c_api_test",
    size = "small",
    srcs = ["c_api_test.cc"],
    deps = [
        "//io/api:cachalot",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "c_program_test",
    size = "small",
    srcs = ["c_program_test.c"],
    deps = ["//io/api:cachalot"],
)

cc_test(
    name = "coordinator_test",
    size = "medium",
    srcs = ["coordinator_test.cc"],
    deps = [
        "//io/api:coordinator",
        "//io/discovery:local_network",
        "//io/os:socket",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "ownership_test",
    size = "medium",
    deps = [
        "//tests/io/testing:members",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "//io/service:status_codes",
        "//io/local:client",
        "//io/local:protocol",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "many_locks_test",
    size = "medium",
    srcs = ["many_locks_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "stop_test",
    size = "medium",
    srcs = ["stop_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "//io/api:time_span",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "fork_test",
    size = "medium",
    srcs = ["fork_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/os:fork_guard",
        "//io/api:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "life_cycle_test",
    size = "medium",
    srcs = ["life_cycle_test.cc"],
    linkopts = ["-ldl"],
    deps = [
        "//tests/io/testing:members",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "//io/service:status_codes",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "wall_clock_test",
    size = "small",
    srcs = ["wall_clock_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//io/api:coordinator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "revoke_test",
    size = "medium",
    srcs = ["revoke_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "await_test",
    size = "medium",
    srcs = ["await_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//io/api:await",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "sharing_test",
    size = "medium",
    srcs = ["sharing_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//engine/types:demand",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "embedded_coordinator_test",
    size = "small",
    srcs = ["embedded_coordinator_test.cc"],
    deps = [
        "//engine/types:request",
        "//io/telemetry:agent_status",
        "//io/api:coordinator_options",
        "//io/api:embedded_coordinator",
        "//io/service:grant",
        "//io/api:held_lock",
        "//io/telemetry:log",
        "//io/os:socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "coordinator_log_test",
    size = "small",
    srcs = ["coordinator_log_test.cc"],
    deps = [
        "//tests/io/testing:members",
        "//io/api:coordinator",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

# Members whose addresses change. Some of them wait for a cluster without a
# majority to be given up.
cc_test(
    name = "moves_test",
    size = "large",
    srcs = ["moves_test.cc"],
    shard_count = 4,
    deps = [
        "//tests/io/testing:scripted_names",
        "//io/api:coordinator",
        "//io/os:socket",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)


test_of_mutants(
    name = "terms_test",
    size = "medium",
    deps = [
        "//tests/io/testing:members",
        "//tests/io/testing:three_members",
        "//engine/types:limits",
        "//io/api:coordinator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

exports_files([
    "c_program_test.c",
])
