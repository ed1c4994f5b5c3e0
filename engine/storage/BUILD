package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools/cli:__subpackages__",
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
        "//tools/cli:__subpackages__",
        "//tools/secure:__pkg__",
    ],
    deps = [
        "//engine/types:ids",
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
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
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
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:checksum",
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
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:memory",
        "//engine/base:checksum",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
