# Makes keys and certificates: `cachalot key` and `cachalot cert`.

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "secret_files",
    srcs = ["secret_files.cc"],
    hdrs = ["secret_files.h"],
    deps = [
        "//io/os:disk_error",
        "//io/os:file_bytes",
        "//io/os:socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "authority",
    srcs = ["authority.cc"],
    hdrs = ["authority.h"],
    deps = [
        ":secret_files",
        "//engine/base:check",
        "//engine/types:limits",
        "//engine/storage:bytes",
        "//io/secure:certificate_files",
        "//io/os:escape",
        "//io/os:file_bytes",
        "//io/disk:state_dir",
        "//io/secure:certificates",
        "//io/secure:key_ring",
        "//io/secure:pem",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@openssl//:crypto",
    ],
)

cc_library(
    name = "key_file",
    srcs = ["key_file.cc"],
    hdrs = ["key_file.h"],
    deps = [
        ":secret_files",
        "//io/os:file_bytes",
        "//io/secure:key_ring",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)
