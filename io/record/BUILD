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
        "//engine:check",
        "//engine:version",
        "//engine/storage:bytes",
        "//io:disk_error",
        "//io:escape",
        "//io:file_bytes",
        "//io:socket",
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
        "//engine:action",
        "//engine:event",
        "//engine:node",
        "//engine/record:steps",
        "//io:log",
        "//io:quiet_thread",
        "//io:socket",
        "//io:wait_deadline",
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
        "//engine:node",
        "//engine:observer",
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
        "//engine:node",
        "//engine/record:checkpoint",
        "//io:directory_lock",
        "//io:disk_error",
        "//io:socket",
        "//io:state_dir",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)
