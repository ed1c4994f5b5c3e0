# What keeps strangers out of a cluster: README.md in io.

package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# Planted bugs are patched copies of these.
exports_files(
    [
        "certificates.cc",
        "handshakes.cc",
        "key_ring.cc",
        "sealed_datagrams.cc",
        "secure_stream.cc",
    ],
    visibility = ["//tests/mutants:__pkg__"],
)

cc_library(
    name = "key_ring",
    srcs = ["key_ring.cc"],
    hdrs = ["key_ring.h"],
    deps = [
        "//engine/base:check",
        "//io/os:file_bytes",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@openssl//:crypto",
    ],
)

cc_library(
    name = "sealed_datagrams",
    srcs = ["sealed_datagrams.cc"],
    hdrs = ["sealed_datagrams.h"],
    deps = [
        ":key_ring",
        "//engine/base:check",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@openssl//:crypto",
    ],
)

cc_library(
    name = "secure_stream",
    srcs = ["secure_stream.cc"],
    hdrs = ["secure_stream.h"],
    deps = [
        ":certificates",
        ":key_ring",
        "//engine/base:check",
        "//engine/types:event",
        "//io/os:escape",
        "//io/os:frame_writer",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@openssl//:crypto",
        "@openssl//:ssl",
    ],
)

cc_library(
    name = "pem",
    srcs = ["pem.cc"],
    hdrs = ["pem.h"],
    deps = [
        "//io/os:file_bytes",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@openssl//:crypto",
    ],
)

cc_library(
    name = "certificates",
    srcs = ["certificates.cc"],
    hdrs = ["certificates.h"],
    deps = [
        ":key_ring",
        ":pem",
        "//engine/base:check",
        "//engine/types:limits",
        "//engine/storage:bytes",
        "//io/secure:certificate_files",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@openssl//:crypto",
        "@openssl//:ssl",
    ],
)

cc_library(
    name = "handshakes",
    srcs = ["handshakes.cc"],
    hdrs = ["handshakes.h"],
    deps = [
        ":secure_stream",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:instant",
        "//io/os:event_loop",
        "//io/os:frame_writer",
        "//io/os:socket",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "certificate_files",
    hdrs = ["certificate_files.h"],
    visibility = ["//visibility:public"],
    deps = [],
)

exports_files([
    "certificate_files.h",
])
