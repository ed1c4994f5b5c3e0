load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")

# What programs on one machine say to the agent there.

package(default_visibility = [
    "//io:__subpackages__",
    "//tests/io:__subpackages__",
])

# Planted bugs are patched copies of these.
exports_files(
    [
        "access_rules.cc",
        "server.cc",
        "server_access.cc",
        "server_remote.cc",
    ],
    visibility = ["//tests/mutants:__pkg__"],
)

flatbuffer_cc_library(
    name = "local_fbs",
    srcs = ["local.fbs"],
    flatc_args = ["--scoped-enums"],
    visibility = ["//visibility:private"],
)

cc_library(
    name = "protocol",
    srcs = [
        "protocol.cc",
        "protocol_encoding.cc",
    ],
    hdrs = ["protocol.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":local_fbs",
        "//engine/types:address",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/storage:bytes",
        "//io/telemetry:agent_status",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "path",
    srcs = ["path.cc"],
    hdrs = ["path.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//io/os:socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
    ],
)

cc_library(
    name = "client",
    srcs = ["client.cc"],
    hdrs = ["client.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":path",
        ":protocol",
        "//engine/types:address",
        "//io/os:frame_reader",
        "//io/os:frame_writer",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "server",
    srcs = [
        "server.cc",
        "server_access.cc",
        "server_remote.cc",
    ],
    hdrs = [
        "connection.h",
        "server.h",
    ],
    deps = [
        ":access_rules",
        ":listener",
        ":path",
        ":protocol",
        ":remote_listener",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/base:sharded_map",
        "//io/os:acceptor",
        "//io/service:administration",
        "//io/os:descriptors",
        "//io/os:event_loop",
        "//io/os:frame_reader",
        "//io/os:frame_writer",
        "//io/service:grant",
        "//io/service:lock_scope",
        "//io/service:lock_service",
        "//io/telemetry:log",
        "//io/os:socket",
        "//io/os:unshared",
        "//io/secure:handshakes",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:flat_hash_set",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "listener",
    srcs = ["listener.cc"],
    hdrs = ["listener.h"],
    deps = [
        ":path",
        "//io/os:socket",
        "//io/os:unshared",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "access_rules",
    srcs = ["access_rules.cc"],
    hdrs = ["access_rules.h"],
    visibility = ["//visibility:public"],
    deps = [
        ":path",
        ":protocol",
        "//io/os:escape",
        "//io/os:file_bytes",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "remote_listener",
    srcs = ["remote_listener.cc"],
    hdrs = ["remote_listener.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:instant",
        "//io/os:acceptor",
        "//io/os:event_loop",
        "//io/telemetry:log",
        "//io/os:socket",
        "//io/secure:handshakes",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
