load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")

package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "outbox",
    srcs = ["outbox.cc"],
    hdrs = ["outbox.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/wire:message",
    ],
)

# The messages between nodes, typed.
cc_library(
    name = "message",
    hdrs = ["message.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/types:memory",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "@com_google_absl//absl/time",
    ],
)

flatbuffer_cc_library(
    name = "wire_fbs",
    srcs = ["wire.fbs"],
    flatc_args = ["--scoped-enums"],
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
    deps = [
        ":message",
        ":wire_fbs",
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:member",
        "//engine/types:memory",
        "//engine/types:request",
        "//engine/types:saved_state",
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
    deps = [
        "//engine/base:checksum",
        ":message",
        ":tables",
        ":wire_fbs",
        "//engine/types:command",
        "//engine/types:limits",
        "//engine/base:overloaded",
        "//engine/types:saved_state",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
    ],
)

exports_files([
    "client_codec.cc",
    "codec.cc",
    "consensus_codec.cc",
])
