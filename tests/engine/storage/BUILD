load("//tests/mutants:mutant.bzl", "test_of_mutants")

package(default_visibility = ["//tests:__subpackages__"])

cc_library(
    name = "memory_generator",
    testonly = True,
    srcs = ["memory_generator.cc"],
    hdrs = ["memory_generator.h"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:memory",
        "//engine/base:random",
        "//engine/storage:memory_file",
        "//engine/base:checksum",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "change_generator",
    testonly = True,
    srcs = ["change_generator.cc"],
    hdrs = ["change_generator.h"],
    deps = [
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/storage:change_codec",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)

test_of_mutants(
    name = "memory_file_test",
    size = "small",
    deps = [
        ":memory_generator",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:memory",
        "//engine/storage:memory_file",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "journal_test",
    size = "medium",
    deps = [
        ":change_generator",
        ":memory_generator",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/storage:journal",
        "//sim/world:crashing_files",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "kept_format_test",
    size = "small",
    srcs = ["kept_format_test.cc"],
    data = glob(["journal.format*"]),
    deps = [
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/locks:lock_table",
        "//engine/storage:journal",
        "//engine/wire:codec",
        "//tests/engine/locks:lock_table_fixture",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)
