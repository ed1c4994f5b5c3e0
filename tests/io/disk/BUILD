load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "snapshot_file_test",
    size = "small",
    srcs = ["snapshot_file_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:memory",
        "//io/disk:snapshot_file",
        "//io/disk:state_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "state_dir_test",
    size = "small",
    deps = [
        "//tests/io/testing:watched_save",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/storage:memory_file",
        "//io/disk:state_dir",
        "//tests/engine/storage:memory_generator",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "journal_dir_test",
    size = "small",
    deps = [
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//io/disk:journal_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "journal_disk_test",
    size = "medium",
    deps = [
        "//tests/io/testing:failing_disk",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//io/disk:journal_dir",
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
        "//tests/io/testing:failing_disk",
        "//engine/types:action",
        "//engine/types:ids",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//io/disk:journal_dir",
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
        "//tests/io/testing:kept_log",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/types:saved_state",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/disk:save_writer",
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
        "//engine/types:ids",
        "//engine/types:instant",
        "//io/disk:save_queue",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "kept_memory_test",
    size = "small",
    deps = [
        "//tests/io/testing:kept_log",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/types:saved_state",
        "//io/disk:kept_memory",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/disk:state_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
