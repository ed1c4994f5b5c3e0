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
        "//engine:address",
        "//engine:demand",
        "//engine:ids",
        "//engine:limits",
        "//engine:request",
        "//engine/storage:bytes",
        "//io:agent_status",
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
        "//io:socket",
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
        "//engine:address",
        "//io:frame_reader",
        "//io:frame_writer",
        "//io:socket",
        "//io:wait_deadline",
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
        "//engine:ids",
        "//engine:instant",
        "//engine:limits",
        "//engine:request",
        "//engine:sharded_map",
        "//io:acceptor",
        "//io:administration",
        "//io:descriptors",
        "//io:event_loop",
        "//io:frame_reader",
        "//io:frame_writer",
        "//io:grant",
        "//io:lock_scope",
        "//io:lock_service",
        "//io:log",
        "//io:socket",
        "//io:unshared",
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
        "//io:socket",
        "//io:unshared",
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
        "//io:escape",
        "//io:file_bytes",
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
        "//engine:address",
        "//engine:instant",
        "//io:acceptor",
        "//io:event_loop",
        "//io:log",
        "//io:socket",
        "//io/secure:handshakes",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
