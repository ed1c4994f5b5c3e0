load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")
load("//tools/build:room.bzl", "room")

flatbuffer_cc_library(
    name = "local_fbs",
    srcs = ["local.fbs"],
    flatc_args = [
        "--gen-mutable",
        "--scoped-enums",
    ],
    visibility = ["//tools/dev/benchmark:__pkg__"],
)

room(
    name = "local",
    deps = [
        ":local_fbs",
        "//engine/agent",
        "//engine/base",
        "//engine/jobs",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//io/discovery",
        "//io/driver",
        "//io/os",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@openssl//:crypto",
    ],
)
