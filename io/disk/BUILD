package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# What the next cluster needs of one that lost all its directories.
cc_library(
    name = "snapshot_file",
    srcs = ["snapshot_file.cc"],
    hdrs = ["snapshot_file.h"],
    deps = [
        "//io/os:disk_error",
        "//io/os:escape",
        "//io/os:file_bytes",
        "//io/os:socket",
        ":state_dir",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:memory",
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
    deps = [
        "//io/os:disk_error",
        "//io/os:escape",
        "//io/os:file_bytes",
        "//io/os:fork_guard",
        "//io/os:quiet_thread",
        "//io/os:socket",
        "//io/os:unshared",
        "//engine/base:check",
        "//engine/types:saved_state",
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
    deps = [
        "//io/os:directory_lock",
        "//io/os:disk_error",
        "//io/os:escape",
        "//io/os:file_bytes",
        "//io/os:fork_guard",
        ":journal_dir",
        "//io/os:socket",
        "//engine/types:limits",
        "//engine/types:memory",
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
        "//io/os:fork_guard",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/os:quiet_thread",
        "//io/telemetry:save_times",
        "//engine/types:ids",
        "//engine/types:saved_state",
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
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:instant",
    ],
)

# A member's memory, as its options want it.
cc_library(
    name = "kept_memory",
    srcs = ["kept_memory.cc"],
    hdrs = ["kept_memory.h"],
    deps = [
        "//io/os:escape",
        ":journal_dir",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        ":save_writer",
        ":state_dir",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/types:saved_state",
        "//engine/storage:memory_file",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
    ],
)

exports_files([
    "journal_dir.cc",
    "kept_memory.cc",
    "save_queue.cc",
    "save_writer.cc",
    "state_dir.cc",
])
