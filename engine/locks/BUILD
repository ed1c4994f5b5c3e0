load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")

package(default_visibility = [
    "//engine:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
])

cc_library(
    name = "slots",
    hdrs = ["slots.h"],
    visibility = ["//visibility:private"],
)

cc_library(
    name = "boxed",
    hdrs = ["boxed.h"],
    visibility = ["//visibility:private"],
)

cc_library(
    name = "label",
    hdrs = ["label.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":boxed",
        "//engine/base:check",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "token_counter",
    srcs = ["token_counter.cc"],
    hdrs = ["token_counter.h"],
    visibility = [
        "//engine:__subpackages__",
        "//io:__subpackages__",
        "//sim:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:limits",
    ],
)

# What a cluster has agreed on with others that it has met.
cc_library(
    name = "succession",
    srcs = ["succession.cc"],
    hdrs = ["succession.h"],
    deps = ["//engine/types:command"],
)

cc_library(
    name = "holders",
    srcs = ["holders.cc"],
    hdrs = ["holders.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":boxed",
        ":label",
        ":slots",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "lock",
    srcs = ["lock.cc"],
    hdrs = ["lock.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":boxed",
        ":holders",
        ":slots",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/base:shared_bytes",
        "//engine/base:strong_id",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:inlined_vector",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "deadlock",
    srcs = ["deadlock.cc"],
    hdrs = ["deadlock.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":holders",
        ":lock",
        "//engine/types:demand",
        "//engine/types:ids",
        "@com_google_absl//absl/container:btree",
    ],
)

cc_library(
    name = "memos",
    srcs = ["memos.cc"],
    hdrs = ["memos.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":lock",
        ":slots",
        "//engine/base:check",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "sessions",
    srcs = ["sessions.cc"],
    hdrs = ["sessions.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":memos",
        ":slots",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:flat_hash_map",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "closed_sessions",
    srcs = ["closed_sessions.cc"],
    hdrs = ["closed_sessions.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:limits",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

flatbuffer_cc_library(
    name = "lock_table_fbs",
    srcs = ["lock_table.fbs"],
    visibility = ["//visibility:private"],
)

# Does not depend on //engine/types:instant or //engine/base:random, so that it stays a
# function of the log.
cc_library(
    name = "lock_table",
    srcs = [
        "lock_table.cc",
        "lock_table_audit.cc",
        "lock_table_claims.cc",
        "lock_table_decoder.cc",
        "lock_table_encoding.cc",
        "lock_table_fingerprint.cc",
        "lock_table_views.cc",
    ],
    hdrs = [
        "lock_table.h",
        "lock_table_decoder.h",
    ],
    deps = [
        ":closed_sessions",
        ":deadlock",
        ":holders",
        ":lock",
        ":lock_history",
        ":lock_table_fbs",
        ":memos",
        ":sessions",
        ":slots",
        ":succession",
        ":token_counter",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:lock_event",
        "//engine/types:request",
        "//engine/base:shared_bytes",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:flat_hash_map",
        "@com_google_absl//absl/container:flat_hash_set",
        "@com_google_absl//absl/container:inlined_vector",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "lock_history",
    srcs = ["lock_history.cc"],
    hdrs = ["lock_history.h"],
    deps = [
        "//engine/types:cluster_time",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:lock_event",
        "//engine/types:request",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/strings",
    ],
)
