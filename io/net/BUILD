package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "link",
    srcs = ["link.cc"],
    hdrs = ["link.h"],
    deps = [
        "//io/os:clock",
        "//io/os:event_loop",
        "//io/os:frame_reader",
        "//io/os:frame_writer",
        "//io/os:socket",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:instant",
        "//engine/base:random",
        "//io/secure:sealed_datagrams",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "transport",
    srcs = ["transport.cc"],
    hdrs = ["transport.h"],
    deps = [
        "//io/os:acceptor",
        "//io/os:clock",
        "//io/os:descriptors",
        "//io/os:event_loop",
        "//io/os:frame_reader",
        "//io/os:frame_writer",
        ":link",
        "//io/telemetry:log",
        "//io/os:socket",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:event",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/base:random",
        "//io/secure:handshakes",
        "//io/secure:key_ring",
        "//io/secure:sealed_datagrams",
        "//io/secure:secure_stream",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "reachability",
    srcs = ["reachability.cc"],
    hdrs = ["reachability.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:observer",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Who cannot be reached, in the log and in status.
cc_library(
    name = "peer_watch",
    srcs = ["peer_watch.cc"],
    hdrs = ["peer_watch.h"],
    deps = [
        "//io/os:escape",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        ":reachability",
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/base:overloaded",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

exports_files([
    "link.cc",
    "peer_watch.cc",
    "reachability.cc",
    "transport.cc",
])
