# The record of a member's steps: see README.md.

package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# Planted bugs are patched copies of these.
exports_files(
    [
        "replay.cc",
        "ring.cc",
        "step_recorder.cc",
    ],
    visibility = ["//tests/mutants:__pkg__"],
)

cc_library(
    name = "segment",
    srcs = ["segment.cc"],
    hdrs = ["segment.h"],
    deps = [
        "//engine/base:check",
        "//engine/base:version",
        "//engine/storage:bytes",
        "//io/os:disk_error",
        "//io/os:escape",
        "//io/os:file_bytes",
        "//io/os:socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@zstd",
    ],
)

cc_library(
    name = "step_recorder",
    srcs = ["step_recorder.cc"],
    hdrs = ["step_recorder.h"],
    deps = [
        ":ring",
        ":segment",
        "//engine/types:action",
        "//engine/types:event",
        "//engine/node:node",
        "//engine/record:steps",
        "//io/telemetry:log",
        "//io/os:quiet_thread",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "replay",
    srcs = ["replay.cc"],
    hdrs = ["replay.h"],
    deps = [
        ":segment",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/record:checkpoint",
        "//engine/record:steps",
        "//engine/storage:bytes",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "ring",
    srcs = ["ring.cc"],
    hdrs = ["ring.h"],
    deps = [
        ":segment",
        "//engine/node:node",
        "//engine/record:checkpoint",
        "//io/os:directory_lock",
        "//io/os:disk_error",
        "//io/os:socket",
        "//io/disk:state_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)
