# Machines, network and time: see README.md.

package(default_visibility = [
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "instant",
    hdrs = ["instant.h"],
    deps = ["//engine/types:instant"],
)

cc_library(
    name = "agenda",
    hdrs = ["agenda.h"],
    deps = [
        ":instant",
        "//engine/base:check",
    ],
)

cc_library(
    name = "choices",
    srcs = ["choices.cc"],
    hdrs = ["choices.h"],
    deps = [
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "chance",
    srcs = ["chance.cc"],
    hdrs = ["chance.h"],
    deps = [
        ":choices",
        "//engine/base:check",
        "//engine/base:random",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "clock",
    srcs = ["clock.cc"],
    hdrs = ["clock.h"],
    deps = [
        ":instant",
        "//engine/base:check",
        "//engine/types:instant",
        "@com_google_absl//absl/numeric:int128",
    ],
)

# The files of a journal on a disk that loses power.
cc_library(
    name = "crashing_files",
    srcs = ["crashing_files.cc"],
    hdrs = ["crashing_files.h"],
    deps = [
        "//engine/base:check",
        "//engine/base:random",
        "//engine/storage:journal",
    ],
)

cc_library(
    name = "disk",
    srcs = ["disk.cc"],
    hdrs = ["disk.h"],
    deps = [
        ":chance",
        ":crashing_files",
        ":instant",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:memory",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/storage:journal",
        "//engine/storage:memory_file",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

# Kinds of faults, and how often each was injected.
cc_library(
    name = "fault",
    srcs = ["fault.cc"],
    hdrs = ["fault.h"],
)

cc_library(
    name = "other_version",
    srcs = ["other_version.cc"],
    hdrs = ["other_version.h"],
    deps = [
        "//engine/base:check",
        "//engine/base:checksum",
        "//engine/wire:codec",
        "//engine/wire:wire_fbs",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "network",
    srcs = ["network.cc"],
    hdrs = ["network.h"],
    deps = [
        ":agenda",
        ":chance",
        ":choices",
        ":fault",
        ":instant",
        "//engine/types:address",
        "//engine/types:event",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:flat_hash_map",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "trace",
    srcs = ["trace.cc"],
    hdrs = ["trace.h"],
    deps = [
        ":instant",
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:demand",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/base:overloaded",
        "//engine/types:request",
        "//engine/types:saved_state",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "describe",
    srcs = ["describe.cc"],
    hdrs = ["describe.h"],
    deps = [
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/base:overloaded",
        "//engine/types:request",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# A machine's number, name and address.
cc_library(
    name = "host",
    srcs = ["host.cc"],
    hdrs = ["host.h"],
    deps = [
        "//engine/types:address",
        "//engine/base:strong_id",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "world",
    srcs = ["world.cc"],
    hdrs = ["world.h"],
    deps = [
        ":agenda",
        ":chance",
        ":choices",
        ":clock",
        ":describe",
        ":disk",
        ":fault",
        ":host",
        ":instant",
        ":network",
        ":other_version",
        ":trace",
        "//engine/types:action",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/base:overloaded",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/locks:token_counter",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
