package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# The list of what the log tells of.
cc_library(
    name = "log_event",
    srcs = ["log_event.cc"],
    hdrs = ["log_event.h"],
    visibility = ["//visibility:public"],
    deps = [
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "log",
    srcs = ["log.cc"],
    hdrs = ["log.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":log_event",
        "//io/os:quiet_thread",
        "//engine/types:address",
        "//engine/types:instant",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "agent_status",
    hdrs = ["agent_status.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":measures",
        ":save_times",
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/types:request",
        "//engine/types:survival",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "split_text",
    srcs = ["split_text.cc"],
    hdrs = ["split_text.h"],
    deps = [
        "//engine/types:observer",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "survival_text",
    srcs = ["survival_text.cc"],
    hdrs = ["survival_text.h"],
    deps = [
        "//io/os:escape",
        "//engine/types:survival",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# News of members that change again and again, held back.
cc_library(
    name = "flap_filter",
    srcs = ["flap_filter.cc"],
    hdrs = ["flap_filter.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:instant",
        "//engine/types:observer",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

# What a node does, as records of the log.
cc_library(
    name = "log_observer",
    srcs = ["log_observer.cc"],
    hdrs = ["log_observer.h"],
    deps = [
        "//io/os:escape",
        ":flap_filter",
        ":log",
        ":log_event",
        ":split_text",
        ":survival_text",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:request",
        "//engine/types:survival",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "save_times",
    hdrs = ["save_times.h"],
    visibility = ["//visibility:public"],
    deps = ["@com_google_absl//absl/time"],
)

cc_library(
    name = "measures",
    hdrs = ["measures.h"],
    visibility = ["//visibility:public"],
    deps = [],
)

cc_library(
    name = "meter",
    srcs = ["meter.cc"],
    hdrs = ["meter.h"],
    deps = [
        ":measures",
        "//engine/types:action",
        "//engine/types:event",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/base:sharded_map",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

exports_files([
    "agent_status.h",
    "log.h",
    "log_event.h",
    "measures.h",
    "save_times.h",
])
