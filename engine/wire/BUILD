load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")

package(default_visibility = [
    "//engine:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
])

# The messages between nodes, typed.
cc_library(
    name = "message",
    hdrs = ["message.h"],
    deps = [
        "//engine:address",
        "//engine:cluster_time",
        "//engine:command",
        "//engine:ids",
        "//engine:member",
        "//engine:memory",
        "//engine:request",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "@com_google_absl//absl/time",
    ],
)

flatbuffer_cc_library(
    name = "wire_fbs",
    srcs = ["wire.fbs"],
    flatc_args = ["--scoped-enums"],
    visibility = [  # which forge messages
        "//sim/world:__pkg__",
        "//tests/engine/wire:__pkg__",
    ],
)

# XXH64: detects damaged messages.
cc_library(
    name = "checksum",
    srcs = ["checksum.cc"],
    hdrs = ["checksum.h"],
    deps = ["@com_google_absl//absl/strings"],
)

# Typed values to FlatBuffers tables and back, by machine.
cc_library(
    name = "tables",
    srcs = [
        "birth_codec.cc",
        "client_codec.cc",
        "command_codec.cc",
        "consensus_codec.cc",
        "membership_codec.cc",
        "merge_codec.cc",
        "parts.cc",
        "reader.cc",
        "writer.cc",
    ],
    hdrs = [
        "birth_codec.h",
        "client_codec.h",
        "command_codec.h",
        "consensus_codec.h",
        "membership_codec.h",
        "merge_codec.h",
        "parts.h",
        "reader.h",
        "writer.h",
    ],
    visibility = ["//visibility:private"],
    deps = [
        ":message",
        ":wire_fbs",
        "//engine:address",
        "//engine:cluster_time",
        "//engine:command",
        "//engine:demand",
        "//engine:ids",
        "//engine:limits",
        "//engine:member",
        "//engine:memory",
        "//engine:request",
        "//engine:saved_state",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "codec",
    srcs = ["codec.cc"],
    hdrs = ["codec.h"],
    visibility = [
        "//engine:__subpackages__",
        "//io:__pkg__",
        "//sim:__subpackages__",
        "//tests:__subpackages__",
        "//tools/replay:__pkg__",
    ],
    deps = [
        ":checksum",
        ":message",
        ":tables",
        ":wire_fbs",
        "//engine:command",
        "//engine:limits",
        "//engine:overloaded",
        "//engine:saved_state",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
    ],
)
