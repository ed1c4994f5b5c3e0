package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# It, and the node that is told what it finds.
cc_library(
    name = "seed_watch",
    srcs = ["seed_watch.cc"],
    hdrs = ["seed_watch.h"],
    deps = [
        "//io/os:escape",
        "//io/discovery:host_lookup",
        "//io/discovery:local_network",
        ":lock_service",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/discovery:seed_resolver",
        "//io/discovery:seed_timing",
        "//io/discovery:seeds",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/node:node",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

# What becomes of this process's locks, as records of the log.
cc_library(
    name = "service_log",
    srcs = ["service_log.cc"],
    hdrs = ["service_log.h"],
    deps = [
        "//io/telemetry:agent_status",
        "//io/os:escape",
        "//io/telemetry:log",
        "//engine/types:ids",
        "//engine/types:request",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "status_codes",
    srcs = ["status_codes.cc"],
    hdrs = ["status_codes.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//engine/types:request",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "lock_scope",
    hdrs = ["lock_scope.h"],
)

cc_library(
    name = "grant",
    srcs = ["grant.cc"],
    hdrs = ["grant.h"],
    deps = [
        ":lock_scope",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:request",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "caller_limits",
    hdrs = ["caller_limits.h"],
    visibility = ["//visibility:public"],
)

cc_library(
    name = "question_queue",
    srcs = ["question_queue.cc"],
    hdrs = ["question_queue.h"],
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:request",
        "//engine/base:sharded_map",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "renewal_schedule",
    srcs = ["renewal_schedule.cc"],
    hdrs = ["renewal_schedule.h"],
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/base:sharded_map",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "lock_service",
    srcs = [
        "lock_service.cc",
        "lock_service_status.cc",
    ],
    hdrs = ["lock_service.h"],
    deps = [
        "//io/telemetry:agent_status",
        ":caller_limits",
        "//io/driver:engine_driver",
        "//io/os:event_loop",
        "//io/os:fork_guard",
        ":grant",
        ":lock_cache",
        ":lock_scope",
        ":question_queue",
        ":renewal_schedule",
        ":service_log",
        "//io/telemetry:split_text",
        "//io/telemetry:survival_text",
        "//io/os:wait_deadline",
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/base:sharded_map",
        "//engine/types:survival",
        "//engine/client:refusals",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:inlined_vector",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What administrators order, by the names of members.
cc_library(
    name = "administration",
    srcs = ["administration.cc"],
    hdrs = ["administration.h"],
    deps = [
        ":lock_service",
        "//io/telemetry:survival_text",
        "//engine/types:event",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/types:survival",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# The two ways in which callers wait for the driver's thread.
cc_library(
    name = "blocking",
    hdrs = ["blocking.h"],
    deps = [
        ":lock_service",
        ":status_codes",
        "//engine/types:ids",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/synchronization",
    ],
)

cc_library(
    name = "lock_cache",
    srcs = ["lock_cache.cc"],
    hdrs = ["lock_cache.h"],
    deps = [
        ":grant",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "@com_google_absl//absl/container:flat_hash_map",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

exports_files([
    "caller_limits.h",
    "grant.cc",
    "grant.h",
    "lock_cache.cc",
    "lock_scope.h",
    "lock_service.cc",
    "status_codes.h",
])
