load("//tests/mutants:mutant.bzl", "test_of_mutants")

cc_library(
    name = "print_reply",
    testonly = True,
    hdrs = ["print_reply.h"],
    deps = [
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:request",
    ],
)

cc_library(
    name = "command_generator",
    testonly = True,
    srcs = ["command_generator.cc"],
    hdrs = ["command_generator.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/base:random",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_test(
    name = "lock_table_property_test",
    srcs = ["lock_table_property_test.cc"],
    deps = [
        ":command_generator",
        ":print_reply",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/locks:lock_history",
        "//engine/locks:lock_table",
        "//sim/judge:lock_model",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_library(
    name = "lock_table_fixture",
    testonly = True,
    hdrs = ["lock_table_fixture.h"],
    visibility = ["//tests/engine:__subpackages__"],
    deps = [
        ":print_reply",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:request",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

test_of_mutants(
    name = "holding_test",
    deps = [
        ":lock_table_fixture",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "sharing_test",
    deps = [
        ":lock_table_fixture",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:request",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "lock_table_test",
    deps = [
        ":lock_table_fixture",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/locks:lock_table",
        "//engine/locks:token_counter",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

# Locks that are taken from their holders, and limits.
cc_test(
    name = "revoke_test",
    srcs = ["revoke_test.cc"],
    deps = [
        ":lock_table_fixture",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "lock_table_bytes_test",
    srcs = ["lock_table_bytes_test.cc"],
    deps = [
        ":command_generator",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/base:random",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "memos_test",
    srcs = ["memos_test.cc"],
    deps = [
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/locks:memos",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "closed_sessions_test",
    srcs = ["closed_sessions_test.cc"],
    deps = [
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/locks:closed_sessions",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

test_of_mutants(
    name = "terms_test",
    deps = [
        ":lock_table_fixture",
        "//engine/types:command",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
