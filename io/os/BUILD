package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "clock",
    srcs = ["clock.cc"],
    hdrs = ["clock.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:instant",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/synchronization",
    ],
)

# Text from others, safe to print.
cc_library(
    name = "escape",
    srcs = ["escape.cc"],
    hdrs = ["escape.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "wait_deadline",
    srcs = ["wait_deadline.cc"],
    hdrs = ["wait_deadline.h"],
    deps = [
        "//engine/base:check",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "unshared",
    srcs = ["unshared.cc"],
    hdrs = ["unshared.h"],
)

cc_library(
    name = "socket",
    srcs = ["socket.cc"],
    hdrs = ["socket.h"],
    deps = [
        ":unshared",
        "//engine/types:address",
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
    name = "event_loop",
    srcs = ["event_loop.cc"],
    hdrs = ["event_loop.h"],
    deps = [
        ":socket",
        "//engine/base:check",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "frame_reader",
    srcs = ["frame_reader.cc"],
    hdrs = ["frame_reader.h"],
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
    deps = [
        ":socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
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
    deps = [
        ":disk_error",
        ":socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

exports_files([
    "directory_lock.cc",
])
