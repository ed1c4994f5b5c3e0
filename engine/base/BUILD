package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "check",
    srcs = ["check.cc"],
    hdrs = ["check.h"],
)

cc_library(
    name = "overloaded",
    hdrs = ["overloaded.h"],
)

cc_library(
    name = "strong_id",
    hdrs = ["strong_id.h"],
)

cc_library(
    name = "random",
    srcs = ["random.cc"],
    hdrs = ["random.h"],
    deps = [
        ":check",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "shared_bytes",
    hdrs = ["shared_bytes.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "sharded_map",
    hdrs = ["sharded_map.h"],
    deps = ["@com_google_absl//absl/container:flat_hash_map"],
)

cc_library(
    name = "version",
    hdrs = ["version.h"],
)

# XXH64: detects damaged messages.
cc_library(
    name = "checksum",
    srcs = ["checksum.cc"],
    hdrs = ["checksum.h"],
    deps = ["@com_google_absl//absl/strings"],
)

exports_files([
    "shared_bytes.h",
    "strong_id.h",
    "version.h",
])
