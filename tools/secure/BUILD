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
        "//io:disk_error",
        "//io:file_bytes",
        "//io:socket",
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
        "//engine:check",
        "//engine:limits",
        "//engine/storage:bytes",
        "//io:certificate_files",
        "//io:escape",
        "//io:file_bytes",
        "//io:state_dir",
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
        "//io:file_bytes",
        "//io/secure:key_ring",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)
