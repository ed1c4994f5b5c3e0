package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "version",
    srcs = ["version.cc"],
    hdrs = ["version.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//engine/base:version",
        "//engine/wire:codec",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "time_span",
    hdrs = ["time_span.h"],
    visibility = ["//visibility:public"],
    deps = ["@com_google_absl//absl/time"],
)

cc_library(
    name = "run_result",
    hdrs = ["run_result.h"],
    deps = [
        ":held_lock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
    ],
)

cc_library(
    name = "await",
    hdrs = ["await.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":async_coordinator",
        ":coordinator_options",
        ":held_lock",
        ":time_span",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "held_lock",
    srcs = ["held_lock.cc"],
    hdrs = ["held_lock.h"],
    deps = [
        "//io/service:blocking",
        "//io/os:fork_guard",
        "//io/service:grant",
        "//io/service:lock_service",
        "//io/service:status_codes",
        ":time_span",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "coordinator_options",
    hdrs = ["coordinator_options.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/telemetry:agent_status",
        "//io/service:caller_limits",
        "//io/secure:certificate_files",
        "//io/service:grant",
        "//io/discovery:host_lookup",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/discovery:seed_timing",
        ":time_span",
        "//engine/types:demand",
        "//engine/types:observer",
        "//engine/types:options",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "coordinator_parts",
    srcs = ["coordinator_parts.cc"],
    hdrs = ["coordinator_parts.h"],
    deps = [
        ":coordinator_options",
        ":credentials",
        "//io/driver:driver",
        "//io/discovery:endpoints",
        "//io/driver:engine_driver",
        "//io/os:escape",
        "//io/disk:kept_memory",
        "//io/discovery:local_network",
        "//io/service:lock_service",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/discovery:resolver",
        "//io/service:seed_watch",
        "//io/discovery:seeds",
        "//io/service:service_log",
        "//io/os:socket",
        "//engine/locks:token_counter",
        "//io/local:path",
        "//io/local:server",
        "//io/secure:certificates",
        "//io/secure:key_ring",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "async_coordinator",
    srcs = ["async_coordinator.cc"],
    hdrs = ["async_coordinator.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/service:administration",
        "//io/telemetry:agent_status",
        "//io/service:blocking",
        ":coordinator_options",
        ":coordinator_parts",
        "//io/os:fork_guard",
        "//io/service:grant",
        ":held_lock",
        ":lock_query",
        "//io/service:lock_service",
        "//io/service:status_codes",
        ":time_span",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:lock_event",
        "//engine/types:member",
        "//engine/types:request",
        "//io/secure:key_ring",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# The embedder's API: with a thread of the member's own,
cc_library(
    name = "coordinator",
    srcs = ["coordinator.cc"],
    hdrs = ["coordinator.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":async_coordinator",
        "//io/service:blocking",
        ":coordinator_options",
        ":coordinator_parts",
        ":held_lock",
        "//io/service:lock_service",
        "//io/telemetry:log",
        ":run_result",
        "//io/service:seed_watch",
        "//io/telemetry:survival_text",
        ":time_span",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/types:request",
        "//engine/types:survival",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# The same for C, and for all languages that can call C.
cc_library(
    name = "cachalot",
    srcs = ["cachalot.cc"],
    hdrs = ["cachalot.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":coordinator",
        ":coordinator_options",
        "//io/os:escape",
        "//io/service:grant",
        ":held_lock",
        ":version",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:request",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

# or in an event loop of the embedder's.
cc_library(
    name = "embedded_coordinator",
    srcs = ["embedded_coordinator.cc"],
    hdrs = ["embedded_coordinator.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":async_coordinator",
        ":coordinator_options",
        ":coordinator_parts",
        "//io/driver:driver",
        "//io/discovery:host_port",
        "//io/discovery:local_network",
        "//io/service:lock_service",
        "//io/telemetry:log",
        "//io/service:seed_watch",
        "//io/discovery:seeds",
        "//engine/types:event",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "lock_query",
    srcs = ["lock_query.cc"],
    hdrs = ["lock_query.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":time_span",
        "//engine/types:ids",
        "//engine/types:lock_event",
        "//engine/types:request",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "credentials",
    srcs = ["credentials.cc"],
    hdrs = ["credentials.h"],
    deps = [
        "//io/secure:certificate_files",
        "//io/os:escape",
        "//io/telemetry:log",
        "//io/os:quiet_thread",
        "//io/local:access_rules",
        "//io/secure:certificates",
        "//io/secure:key_ring",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

exports_files([
    "async_coordinator.cc",
    "async_coordinator.h",
    "await.h",
    "cachalot.h",
    "coordinator.h",
    "coordinator_options.h",
    "embedded_coordinator.h",
    "held_lock.cc",
    "held_lock.h",
    "lock_query.h",
    "run_result.h",
    "time_span.h",
    "version.h",
])
