load("//io/include:headers.bzl", "IO_HEADERS")

# The engine on a real machine. The embedder's API is //:cachalot.

package(default_visibility = [
    "//io:__subpackages__",
    "//tests/io:__subpackages__",
])

exports_files(
    [
        "README.md",
        "locks.md",
    ],
    visibility = ["//tests/readme:__pkg__"],
)

# What embedders include is made of these.
exports_files(
    ["%s.h" % name for name in IO_HEADERS],
    visibility = ["//io/include:__pkg__"],
)

# Planted bugs are patched copies of these.
exports_files(
    [
        "async_coordinator.cc",
        "cron_schedule.cc",
        "directory_lock.cc",
        "endpoints.cc",
        "fence_guard.cc",
        "grant.cc",
        "held_lock.cc",
        "journal_dir.cc",
        "kept_memory.cc",
        "link.cc",
        "local_network.cc",
        "lock_cache.cc",
        "lock_service.cc",
        "peer_watch.cc",
        "reachability.cc",
        "resolver.cc",
        "save_queue.cc",
        "save_writer.cc",
        "seed_resolver.cc",
        "seeds.cc",
        "state_dir.cc",
        "transport.cc",
    ],
    visibility = ["//tests/mutants:__pkg__"],
)

cc_library(
    name = "clock",
    srcs = ["clock.cc"],
    hdrs = ["clock.h"],
    deps = [
        "//engine:check",
        "//engine:instant",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/synchronization",
    ],
)

# Text from others, safe to print.
cc_library(
    name = "escape",
    srcs = ["escape.cc"],
    hdrs = ["escape.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = ["@com_google_absl//absl/strings"],
)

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
    name = "version",
    srcs = ["version.cc"],
    hdrs = ["version.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//engine:version",
        "//engine/wire:codec",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "log",
    srcs = ["log.cc"],
    hdrs = ["log.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":log_event",
        ":quiet_thread",
        "//engine:address",
        "//engine:instant",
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
    name = "wait_deadline",
    srcs = ["wait_deadline.cc"],
    hdrs = ["wait_deadline.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = [
        "//engine:check",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "unshared",
    srcs = ["unshared.cc"],
    hdrs = ["unshared.h"],
    visibility = ["//io:__subpackages__"],
)

cc_library(
    name = "socket",
    srcs = ["socket.cc"],
    hdrs = ["socket.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = [
        ":unshared",
        "//engine:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "host_port",
    srcs = ["host_port.cc"],
    hdrs = ["host_port.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
        "//tools/monitor:__pkg__",
    ],
    deps = [
        "//engine:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "host_lookup",
    hdrs = ["host_lookup.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//engine:address",
        "@com_google_absl//absl/status:statusor",
    ],
)

cc_library(
    name = "resolver",
    srcs = ["resolver.cc"],
    hdrs = ["resolver.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests/io:__subpackages__",
        "//tools/cli:__pkg__",
    ],
    deps = [
        ":host_lookup",
        ":host_port",
        ":socket",
        "//engine:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "quiet_thread",
    srcs = ["quiet_thread.cc"],
    hdrs = ["quiet_thread.h"],
    deps = [
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "background_lookup",
    srcs = ["background_lookup.cc"],
    hdrs = ["background_lookup.h"],
    deps = [
        ":host_port",
        ":quiet_thread",
        ":resolver",
        "//engine:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "local_network",
    srcs = ["local_network.cc"],
    hdrs = ["local_network.h"],
    deps = [
        ":host_port",
        ":socket",
        "//engine:address",
        "@com_google_absl//absl/status",
    ],
)

cc_library(
    name = "seeds",
    srcs = ["seeds.cc"],
    hdrs = ["seeds.h"],
    deps = [
        ":host_port",
        ":local_network",
        ":socket",
        "//engine:address",
        "//engine:limits",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "seed_timing",
    hdrs = ["seed_timing.h"],
    visibility = ["//visibility:public"],
    deps = ["@com_google_absl//absl/time"],
)

# A thread that looks names up.
cc_library(
    name = "seed_resolver",
    srcs = ["seed_resolver.cc"],
    hdrs = ["seed_resolver.h"],
    deps = [
        ":background_lookup",
        ":host_lookup",
        ":host_port",
        ":quiet_thread",
        ":resolver",
        ":seed_timing",
        ":seeds",
        "//engine:random",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# It, and the node that is told what it finds.
cc_library(
    name = "seed_watch",
    srcs = ["seed_watch.cc"],
    hdrs = ["seed_watch.h"],
    deps = [
        ":escape",
        ":host_lookup",
        ":local_network",
        ":lock_service",
        ":log",
        ":log_event",
        ":seed_resolver",
        ":seed_timing",
        ":seeds",
        "//engine:address",
        "//engine:event",
        "//engine:node",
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

cc_library(
    name = "event_loop",
    srcs = ["event_loop.cc"],
    hdrs = ["event_loop.h"],
    deps = [
        ":socket",
        "//engine:check",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "frame_reader",
    srcs = ["frame_reader.cc"],
    hdrs = ["frame_reader.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests/fuzz:__pkg__",
        "//tests/io:__subpackages__",
    ],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "frame_writer",
    srcs = ["frame_writer.cc"],
    hdrs = ["frame_writer.h"],
    deps = ["@com_google_absl//absl/strings"],
)

# Connections taken from a listener when descriptors run out.
cc_library(
    name = "acceptor",
    srcs = ["acceptor.cc"],
    hdrs = ["acceptor.h"],
    deps = [":socket"],
)

cc_library(
    name = "descriptors",
    srcs = ["descriptors.cc"],
    hdrs = ["descriptors.h"],
)

cc_library(
    name = "link",
    srcs = ["link.cc"],
    hdrs = ["link.h"],
    deps = [
        ":clock",
        ":event_loop",
        ":frame_reader",
        ":frame_writer",
        ":socket",
        "//engine:address",
        "//engine:event",
        "//engine:instant",
        "//engine:random",
        "//io/secure:sealed_datagrams",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "transport",
    srcs = ["transport.cc"],
    hdrs = ["transport.h"],
    deps = [
        ":acceptor",
        ":clock",
        ":descriptors",
        ":event_loop",
        ":frame_reader",
        ":frame_writer",
        ":link",
        ":log",
        ":socket",
        "//engine:address",
        "//engine:check",
        "//engine:event",
        "//engine:instant",
        "//engine:limits",
        "//engine:random",
        "//io/secure:handshakes",
        "//io/secure:key_ring",
        "//io/secure:sealed_datagrams",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What LockService needs of a driver: tests have others.
cc_library(
    name = "engine_driver",
    hdrs = ["engine_driver.h"],
    deps = [
        ":event_loop",
        ":log",
        ":measures",
        ":save_times",
        ":transport",
        "//engine:action",
        "//engine:event",
        "//engine:ids",
        "//engine:instant",
        "//engine:node",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
    ],
)

cc_library(
    name = "reachability",
    srcs = ["reachability.cc"],
    hdrs = ["reachability.h"],
    deps = [
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:observer",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Who cannot be reached, in the log and in status.
cc_library(
    name = "peer_watch",
    srcs = ["peer_watch.cc"],
    hdrs = ["peer_watch.h"],
    deps = [
        ":escape",
        ":log",
        ":log_event",
        ":reachability",
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:member",
        "//engine:node",
        "//engine:observer",
        "//engine:overloaded",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "driver",
    srcs = ["driver.cc"],
    hdrs = ["driver.h"],
    deps = [
        ":clock",
        ":engine_driver",
        ":event_loop",
        ":fork_guard",
        ":log",
        ":log_observer",
        ":meter",
        ":peer_watch",
        ":quiet_thread",
        ":save_queue",
        ":save_times",
        ":save_writer",
        ":transport",
        "//engine:action",
        "//engine:check",
        "//engine:event",
        "//engine:ids",
        "//engine:instant",
        "//engine:memory",
        "//engine:node",
        "//engine:options",
        "//engine:overloaded",
        "//engine:saved_state",
        "//io/record:step_recorder",
        "//io/secure:certificates",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/functional:any_invocable",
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
        "//engine:action",
        "//engine:address",
        "//engine:ids",
        "//engine:member",
        "//engine:request",
        "//engine:survival",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "split_text",
    srcs = ["split_text.cc"],
    hdrs = ["split_text.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine:observer",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "survival_text",
    srcs = ["survival_text.cc"],
    hdrs = ["survival_text.h"],
    visibility = [
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = [
        ":escape",
        "//engine:survival",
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
        "//engine:address",
        "//engine:instant",
        "//engine:observer",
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
        ":escape",
        ":flap_filter",
        ":log",
        ":log_event",
        ":split_text",
        ":survival_text",
        "//engine:address",
        "//engine:ids",
        "//engine:instant",
        "//engine:member",
        "//engine:node",
        "//engine:observer",
        "//engine:request",
        "//engine:survival",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What becomes of this process's locks, as records of the log.
cc_library(
    name = "service_log",
    srcs = ["service_log.cc"],
    hdrs = ["service_log.h"],
    deps = [
        ":agent_status",
        ":escape",
        ":log",
        "//engine:ids",
        "//engine:request",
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
        "//engine:request",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "fork_guard",
    srcs = ["fork_guard.cc"],
    hdrs = ["fork_guard.h"],
    deps = ["@com_google_absl//absl/status"],
)

# A sentence for what the disk refused.
cc_library(
    name = "disk_error",
    srcs = ["disk_error.cc"],
    hdrs = ["disk_error.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests/io:__subpackages__",
        "//tools/secure:__pkg__",
    ],
    deps = [
        ":socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "save_times",
    hdrs = ["save_times.h"],
    visibility = ["//visibility:public"],
    deps = ["@com_google_absl//absl/time"],
)

cc_library(
    name = "directory_lock",
    srcs = ["directory_lock.cc"],
    hdrs = ["directory_lock.h"],
    deps = [
        ":disk_error",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "file_bytes",
    srcs = ["file_bytes.cc"],
    hdrs = ["file_bytes.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests/io:__subpackages__",
        "//tools/secure:__pkg__",
    ],
    deps = [
        ":disk_error",
        ":socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

# What the next cluster needs of one that lost all its directories.
cc_library(
    name = "snapshot_file",
    srcs = ["snapshot_file.cc"],
    hdrs = ["snapshot_file.h"],
    visibility = [
        "//tests/io:__pkg__",
        "//tools/cli:__pkg__",
    ],
    deps = [
        ":disk_error",
        ":escape",
        ":file_bytes",
        ":socket",
        ":state_dir",
        "//engine:ids",
        "//engine:limits",
        "//engine:memory",
        "//engine/locks:token_counter",
        "//engine/storage:memory_file",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Where a process keeps its log.
cc_library(
    name = "journal_dir",
    srcs = ["journal_dir.cc"],
    hdrs = ["journal_dir.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests/bench:__pkg__",
        "//tests/io:__subpackages__",
        "//tools/cli:__pkg__",
    ],
    deps = [
        ":disk_error",
        ":escape",
        ":file_bytes",
        ":fork_guard",
        ":quiet_thread",
        ":socket",
        ":unshared",
        "//engine:check",
        "//engine:saved_state",
        "//engine/storage:journal",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
    ],
)

# Where a process keeps what it remembers of its cluster.
cc_library(
    name = "state_dir",
    srcs = ["state_dir.cc"],
    hdrs = ["state_dir.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
        "//tools/cli:__pkg__",
        "//tools/secure:__pkg__",
    ],
    deps = [
        ":directory_lock",
        ":disk_error",
        ":escape",
        ":file_bytes",
        ":fork_guard",
        ":journal_dir",
        ":socket",
        "//engine:limits",
        "//engine:memory",
        "//engine/storage:memory_file",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
    ],
)

cc_library(
    name = "save_writer",
    srcs = ["save_writer.cc"],
    hdrs = ["save_writer.h"],
    deps = [
        ":fork_guard",
        ":log",
        ":log_event",
        ":quiet_thread",
        ":save_times",
        "//engine:ids",
        "//engine:saved_state",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "save_queue",
    srcs = ["save_queue.cc"],
    hdrs = ["save_queue.h"],
    deps = [
        "//engine:check",
        "//engine:ids",
        "//engine:instant",
    ],
)

# A member's memory, as its options want it.
cc_library(
    name = "kept_memory",
    srcs = ["kept_memory.cc"],
    hdrs = ["kept_memory.h"],
    deps = [
        ":escape",
        ":journal_dir",
        ":log",
        ":log_event",
        ":save_writer",
        ":state_dir",
        "//engine:ids",
        "//engine:memory",
        "//engine:saved_state",
        "//engine/storage:memory_file",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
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
        "//engine:ids",
        "//engine:instant",
        "//engine:request",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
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
    name = "fence_guard",
    srcs = ["fence_guard.cc"],
    hdrs = ["fence_guard.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":disk_error",
        ":file_bytes",
        ":socket",
        "//engine:ids",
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
        ":coordinator",
        ":grant",
        ":held_lock",
        ":lock_query",
        ":time_span",
        ":watch_until",
        "//engine:ids",
        "//engine:request",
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
    name = "caller_limits",
    hdrs = ["caller_limits.h"],
    visibility = ["//visibility:public"],
)

cc_library(
    name = "question_queue",
    srcs = ["question_queue.cc"],
    hdrs = ["question_queue.h"],
    deps = [
        "//engine:ids",
        "//engine:instant",
        "//engine:request",
        "//engine:sharded_map",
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
        "//engine:ids",
        "//engine:instant",
        "//engine:limits",
        "//engine:sharded_map",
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
        ":agent_status",
        ":caller_limits",
        ":engine_driver",
        ":event_loop",
        ":fork_guard",
        ":grant",
        ":lock_cache",
        ":lock_scope",
        ":question_queue",
        ":renewal_schedule",
        ":service_log",
        ":split_text",
        ":survival_text",
        ":wait_deadline",
        "//engine:action",
        "//engine:address",
        "//engine:event",
        "//engine:ids",
        "//engine:instant",
        "//engine:limits",
        "//engine:member",
        "//engine:node",
        "//engine:observer",
        "//engine:options",
        "//engine:request",
        "//engine:sharded_map",
        "//engine:survival",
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
        ":survival_text",
        "//engine:event",
        "//engine:member",
        "//engine:node",
        "//engine:request",
        "//engine:survival",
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
        "//engine:ids",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/synchronization",
    ],
)

cc_library(
    name = "held_lock",
    srcs = ["held_lock.cc"],
    hdrs = ["held_lock.h"],
    deps = [
        ":blocking",
        ":fork_guard",
        ":grant",
        ":lock_service",
        ":status_codes",
        ":time_span",
        "//engine:ids",
        "//engine:limits",
        "//engine:request",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "endpoints",
    srcs = ["endpoints.cc"],
    hdrs = ["endpoints.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
        "//tools/cli:__pkg__",
    ],
    deps = [
        ":background_lookup",
        ":host_port",
        ":local_network",
        ":resolver",
        ":seeds",
        ":socket",
        "//engine:address",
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
        ":agent_status",
        ":caller_limits",
        ":certificate_files",
        ":grant",
        ":host_lookup",
        ":log",
        ":log_event",
        ":seed_timing",
        ":time_span",
        "//engine:demand",
        "//engine:observer",
        "//engine:options",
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
        ":driver",
        ":endpoints",
        ":engine_driver",
        ":escape",
        ":kept_memory",
        ":local_network",
        ":lock_service",
        ":log",
        ":log_event",
        ":resolver",
        ":seed_watch",
        ":seeds",
        ":service_log",
        ":socket",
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
        ":administration",
        ":agent_status",
        ":blocking",
        ":coordinator_options",
        ":coordinator_parts",
        ":fork_guard",
        ":grant",
        ":held_lock",
        ":lock_query",
        ":lock_service",
        ":status_codes",
        ":time_span",
        "//engine:address",
        "//engine:ids",
        "//engine:limits",
        "//engine:lock_event",
        "//engine:member",
        "//engine:request",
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
        ":blocking",
        ":coordinator_options",
        ":coordinator_parts",
        ":held_lock",
        ":lock_service",
        ":log",
        ":run_result",
        ":seed_watch",
        ":survival_text",
        ":time_span",
        "//engine:ids",
        "//engine:member",
        "//engine:request",
        "//engine:survival",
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
        ":escape",
        ":grant",
        ":held_lock",
        ":version",
        "//engine:demand",
        "//engine:ids",
        "//engine:request",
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
        ":driver",
        ":host_port",
        ":local_network",
        ":lock_service",
        ":log",
        ":seed_watch",
        ":seeds",
        "//engine:event",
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
        "//engine:ids",
        "//engine:lock_event",
        "//engine:request",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "barrier",
    srcs = ["barrier.cc"],
    hdrs = ["barrier.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":coordinator",
        ":held_lock",
        ":time_span",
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
        ":coordinator",
        ":cron_schedule",
        ":held_lock",
        ":time_span",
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
        ":coordinator",
        ":held_lock",
        ":time_span",
        ":watch_until",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "lock_cache",
    srcs = ["lock_cache.cc"],
    hdrs = ["lock_cache.h"],
    deps = [
        ":grant",
        "//engine:ids",
        "//engine:instant",
        "//engine:limits",
        "@com_google_absl//absl/container:flat_hash_map",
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
        ":coordinator",
        ":lock_query",
        ":wait_deadline",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "certificate_files",
    hdrs = ["certificate_files.h"],
    visibility = ["//visibility:public"],
    deps = [],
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
        "//engine:action",
        "//engine:event",
        "//engine:node",
        "//engine:observer",
        "//engine:sharded_map",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "credentials",
    srcs = ["credentials.cc"],
    hdrs = ["credentials.h"],
    deps = [
        ":certificate_files",
        ":escape",
        ":log",
        ":quiet_thread",
        "//io/local:access_rules",
        "//io/secure:certificates",
        "//io/secure:key_ring",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)
