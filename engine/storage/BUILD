package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools/cli:__pkg__",
])

# Planted bugs are patched copies of this.
exports_files(
    [
        "journal.cc",
        "memory_file.cc",
    ],
    visibility = ["//tests/mutants:__pkg__"],
)

cc_library(
    name = "bytes",
    hdrs = ["bytes.h"],
    visibility = [
        "//engine:__subpackages__",
        "//io:__subpackages__",
        "//sim:__subpackages__",
        "//tests:__subpackages__",
        "//tools/cli:__pkg__",
        "//tools/secure:__pkg__",
    ],
    deps = [
        "//engine:ids",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
    ],
)

cc_library(
    name = "change_codec",
    srcs = ["change_codec.cc"],
    hdrs = ["change_codec.h"],
    deps = [
        ":bytes",
        ":memory_file",
        "//engine:cluster_time",
        "//engine:ids",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "//engine/wire:codec",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)

# All that a node saves as the bytes of files.
cc_library(
    name = "journal",
    srcs = ["journal.cc"],
    hdrs = ["journal.h"],
    deps = [
        ":bytes",
        ":change_codec",
        "//engine:check",
        "//engine:ids",
        "//engine:saved_state",
        "//engine/wire:checksum",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/types:span",
    ],
)

# A node's memory as the bytes of a file.
cc_library(
    name = "memory_file",
    srcs = ["memory_file.cc"],
    hdrs = ["memory_file.h"],
    deps = [
        ":bytes",
        "//engine:address",
        "//engine:check",
        "//engine:ids",
        "//engine:limits",
        "//engine:memory",
        "//engine/wire:checksum",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
