package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "fence_guard",
    srcs = ["fence_guard.cc"],
    hdrs = ["fence_guard.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/os:disk_error",
        "//io/os:file_bytes",
        "//io/os:socket",
        "//engine/types:ids",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/synchronization",
    ],
)

cc_library(
    name = "election",
    srcs = ["election.cc"],
    hdrs = ["election.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/api:coordinator",
        "//io/service:grant",
        "//io/api:held_lock",
        "//io/api:lock_query",
        "//io/api:time_span",
        ":watch_until",
        "//engine/types:ids",
        "//engine/types:request",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "barrier",
    srcs = ["barrier.cc"],
    hdrs = ["barrier.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/api:coordinator",
        "//io/api:held_lock",
        "//io/api:time_span",
        ":watch_until",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "cron_schedule",
    srcs = ["cron_schedule.cc"],
    hdrs = ["cron_schedule.h"],
    visibility = ["//visibility:public"],
    deps = [
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "cron",
    srcs = ["cron.cc"],
    hdrs = ["cron.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/api:coordinator",
        ":cron_schedule",
        "//io/api:held_lock",
        "//io/api:time_span",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "work_queue",
    srcs = ["work_queue.cc"],
    hdrs = ["work_queue.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/api:coordinator",
        "//io/api:held_lock",
        "//io/api:time_span",
        ":watch_until",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What the recipes wait with.
cc_library(
    name = "watch_until",
    srcs = ["watch_until.cc"],
    hdrs = ["watch_until.h"],
    deps = [
        "//io/api:coordinator",
        "//io/api:lock_query",
        "//io/os:wait_deadline",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

exports_files([
    "barrier.h",
    "cron.h",
    "cron_schedule.cc",
    "cron_schedule.h",
    "election.h",
    "fence_guard.cc",
    "fence_guard.h",
    "work_queue.h",
])
