load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_test(
    name = "acceptor_test",
    size = "small",
    srcs = ["acceptor_test.cc"],
    deps = [
        "//engine:address",
        "//io:acceptor",
        "//io:descriptors",
        "//io:socket",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "clock_test",
    size = "small",
    srcs = ["clock_test.cc"],
    deps = [
        "//engine:random",
        "//io:clock",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "escape_test",
    size = "small",
    srcs = ["escape_test.cc"],
    deps = [
        "//io:escape",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "kept_log",
    testonly = True,
    hdrs = ["kept_log.h"],
    deps = [
        "//io:log",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
    ],
)

cc_test(
    name = "log_test",
    size = "small",
    srcs = ["log_test.cc"],
    deps = [
        ":kept_log",
        "//engine:address",
        "//engine:instant",
        "//io:log",
        "//io:log_event",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "log_observer_test",
    size = "small",
    srcs = ["log_observer_test.cc"],
    deps = [
        ":kept_log",
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:member",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine:request",
        "//engine:survival",
        "//io:agent_status",
        "//io:log",
        "//io:log_event",
        "//io:log_observer",
        "//io:service_log",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "flap_filter_test",
    size = "small",
    srcs = ["flap_filter_test.cc"],
    deps = [
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:member",
        "//engine:observer",
        "//io:flap_filter",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "reachability_test",
    size = "small",
    deps = [
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:observer",
        "//io:reachability",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "peer_watch_test",
    size = "small",
    deps = [
        ":kept_log",
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//io:log",
        "//io:log_event",
        "//io:peer_watch",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "resolver_test",
    size = "small",
    srcs = ["resolver_test.cc"],
    deps = [
        "//io:resolver",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "scripted_names",
    testonly = True,
    hdrs = ["scripted_names.h"],
    deps = [
        "//engine:address",
        "//io:resolver",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "scripted_network",
    testonly = True,
    hdrs = ["scripted_network.h"],
    deps = [
        "//engine:address",
        "//io:local_network",
        "//io:socket",
        "@com_google_absl//absl/strings",
    ],
)

cc_test(
    name = "host_port_test",
    size = "small",
    srcs = ["host_port_test.cc"],
    deps = [
        "//io:host_port",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "seeds_test",
    size = "small",
    deps = [
        ":scripted_network",
        "//engine:limits",
        "//io:seeds",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "endpoints_test",
    size = "small",
    deps = [
        ":scripted_names",
        ":scripted_network",
        "//io:endpoints",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "seed_resolver_test",
    size = "small",
    deps = [
        ":scripted_names",
        "//io:seed_resolver",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "event_loop_test",
    size = "small",
    srcs = ["event_loop_test.cc"],
    deps = [
        "//io:event_loop",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "frame_test",
    size = "small",
    srcs = ["frame_test.cc"],
    deps = [
        "//engine:random",
        "//io:frame_reader",
        "//io:frame_writer",
        "//io:socket",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "transport_test",
    size = "small",
    deps = [
        ":transport_fixture",
        "//engine:limits",
        "//io:transport",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "snapshot_file_test",
    size = "small",
    srcs = ["snapshot_file_test.cc"],
    deps = [
        "//engine:ids",
        "//engine:memory",
        "//io:snapshot_file",
        "//io:state_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "c_api_test",
    size = "small",
    srcs = ["c_api_test.cc"],
    deps = [
        "//io:cachalot",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

# Also compiled outside, by tests/tools/install.
exports_files(["c_program_test.c"])

cc_test(
    name = "c_program_test",
    size = "small",
    srcs = ["c_program_test.c"],
    deps = ["//io:cachalot"],
)

cc_test(
    name = "coordinator_test",
    size = "medium",
    srcs = ["coordinator_test.cc"],
    deps = [
        "//io:coordinator",
        "//io:local_network",
        "//io:socket",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "members",
    testonly = True,
    hdrs = ["members.h"],
    deps = [
        "//io:coordinator",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

test_of_mutants(
    name = "ownership_test",
    size = "medium",
    deps = [
        ":members",
        "//engine:ids",
        "//engine:request",
        "//io:coordinator",
        "//io:held_lock",
        "//io:status_codes",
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
    name = "question_queue_test",
    size = "small",
    srcs = ["question_queue_test.cc"],
    deps = [
        "//engine:ids",
        "//engine:instant",
        "//engine:request",
        "//io:question_queue",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "renewal_schedule_test",
    size = "small",
    srcs = ["renewal_schedule_test.cc"],
    deps = [
        "//engine:ids",
        "//engine:instant",
        "//io:renewal_schedule",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "many_locks_test",
    size = "medium",
    srcs = ["many_locks_test.cc"],
    deps = [
        ":members",
        "//engine:ids",
        "//engine:request",
        "//io:coordinator",
        "//io:held_lock",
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
        ":members",
        "//engine:ids",
        "//engine:request",
        "//io:coordinator",
        "//io:held_lock",
        "//io:time_span",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "election_test",
    size = "medium",
    srcs = ["election_test.cc"],
    deps = [
        ":members",
        "//engine:ids",
        "//engine:request",
        "//io:coordinator",
        "//io:election",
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
        ":members",
        "//engine:ids",
        "//engine:member",
        "//engine:request",
        "//io:coordinator",
        "//io:fork_guard",
        "//io:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "state_dir_test",
    size = "small",
    deps = [
        ":watched_save",
        "//engine:address",
        "//engine:ids",
        "//engine:memory",
        "//engine/storage:memory_file",
        "//io:state_dir",
        "//tests/engine/storage:memory_generator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "watched_save",
    testonly = True,
    srcs = ["watched_save.cc"],
    hdrs = ["watched_save.h"],
    deps = ["@com_google_googletest//:gtest"],
)

test_of_mutants(
    name = "journal_dir_test",
    size = "small",
    deps = [
        "//engine:ids",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "//io:journal_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "failing_disk",
    testonly = True,
    srcs = ["failing_disk.cc"],
    hdrs = ["failing_disk.h"],
    deps = [
        "//engine:check",
        "//engine:random",
        "//io:socket",
    ],
)

test_of_mutants(
    name = "journal_disk_test",
    size = "medium",
    deps = [
        ":failing_disk",
        "//engine:random",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "//io:journal_dir",
        "//tests/engine/storage:change_generator",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "journal_conformance_test",
    size = "small",
    srcs = ["journal_conformance_test.cc"],
    deps = [
        ":failing_disk",
        "//engine:action",
        "//engine:ids",
        "//engine:random",
        "//engine:saved_state",
        "//io:journal_dir",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:disk",
        "//sim/world:instant",
        "//tests/engine/storage:change_generator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "save_writer_test",
    size = "small",
    deps = [
        ":kept_log",
        "//engine:ids",
        "//engine:memory",
        "//engine:saved_state",
        "//io:log",
        "//io:log_event",
        "//io:save_writer",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "save_queue_test",
    size = "small",
    deps = [
        "//engine:ids",
        "//engine:instant",
        "//io:save_queue",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "kept_memory_test",
    size = "small",
    deps = [
        ":kept_log",
        "//engine:ids",
        "//engine:memory",
        "//engine:saved_state",
        "//io:kept_memory",
        "//io:log",
        "//io:log_event",
        "//io:state_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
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
        ":members",
        "//io:coordinator",
        "//io:held_lock",
        "//io:status_codes",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "administration_test",
    size = "medium",
    srcs = ["administration_test.cc"],
    deps = [
        ":members",
        "//engine:address",
        "//engine:ids",
        "//engine:member",
        "//io:administration",
        "//io:coordinator",
        "//io:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "split_text_test",
    size = "small",
    srcs = ["split_text_test.cc"],
    deps = [
        "//engine:address",
        "//engine:ids",
        "//engine:observer",
        "//io:split_text",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "survival_text_test",
    size = "small",
    srcs = ["survival_text_test.cc"],
    deps = [
        "//engine:address",
        "//engine:survival",
        "//io:survival_text",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "wall_clock_test",
    size = "small",
    srcs = ["wall_clock_test.cc"],
    deps = [
        ":members",
        "//io:coordinator",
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
        ":members",
        "//io:coordinator",
        "//io:held_lock",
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
        ":members",
        "//io:await",
        "//io:coordinator",
        "//io:held_lock",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "local_network_test",
    size = "small",
    deps = [
        "//engine:address",
        "//io:local_network",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "fence_guard_test",
    size = "small",
    deps = [
        ":watched_save",
        "//engine:ids",
        "//io:fence_guard",
        "@com_google_absl//absl/status",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "sharing_test",
    size = "medium",
    srcs = ["sharing_test.cc"],
    deps = [
        ":members",
        "//engine:demand",
        "//io:coordinator",
        "//io:held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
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

cc_test(
    name = "embedded_coordinator_test",
    size = "small",
    srcs = ["embedded_coordinator_test.cc"],
    deps = [
        "//engine:request",
        "//io:agent_status",
        "//io:coordinator_options",
        "//io:embedded_coordinator",
        "//io:grant",
        "//io:held_lock",
        "//io:log",
        "//io:socket",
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
        ":members",
        "//io:coordinator",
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
        ":scripted_names",
        "//io:coordinator",
        "//io:socket",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)


cc_library(
    name = "three_members",
    hdrs = ["three_members.h"],
    testonly = True,
    deps = [
        ":members",
        "//io:coordinator",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

test_of_mutants(
    name = "terms_test",
    size = "medium",
    deps = [
        ":members",
        ":three_members",
        "//engine:limits",
        "//io:coordinator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "recipes_test",
    srcs = ["recipes_test.cc"],
    size = "medium",
    deps = [
        ":members",
        ":three_members",
        "//io:barrier",
        "//io:coordinator",
        "//io:cron",
        "//io:election",
        "//io:work_queue",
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
        "//io:cron_schedule",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "meter_test",
    size = "small",
    srcs = ["meter_test.cc"],
    deps = [
        "//engine:random",
        "//io:meter",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "conformance_test",
    size = "medium",
    srcs = ["conformance_test.cc"],
    deps = [
        "//engine:check",
        "//engine:random",
        "//io:driver",
        "//io:wait_deadline",
        "//sim/world:world",
        "//tests/io/secure:test_authority",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "connect_from",
    hdrs = ["connect_from.h"],
    testonly = True,
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine:address",
        "//engine:check",
        "//io:socket",
    ],
)

cc_library(
    name = "transport_fixture",
    hdrs = ["transport_fixture.h"],
    testonly = True,
    deps = [
        ":connect_from",
        "//io:transport",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

test_of_mutants(
    name = "secure_transport_test",
    size = "small",
    deps = [
        ":connect_from",
        ":transport_fixture",
        "//engine:limits",
        "//io:transport",
        "//io/secure:key_ring",
        "//tests/io/secure:test_authority",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
