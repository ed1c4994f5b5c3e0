load("//tools/build:room.bzl", "room")

# The workloads and the command line of //tools:bench.

exports_files(["README.md"])

room(
    name = "benchmark",
    exclude = ["bench.cc"],
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/local:local_fbs",
        "//io/os",
        "//io/secure",
        "//io/telemetry",
        "//tools/base",
        "//tools/cli/secure",
        "//tools/dev/harness",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@nlohmann_json//:json",
    ],
)

room(
    name = "bench_main",
    srcs = ["bench.cc"],
    hdrs = [],
    deps = [
        ":benchmark",
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/secure",
        "//io/telemetry",
        "//tools/base",
        "//tools/base:flags",
        "//tools/cli/secure",
        "//tools/dev/harness",
        "@cli11//:cli11",
        "@nlohmann_json//:json",
    ],
)

# What LoadProgram runs.
filegroup(
    name = "load",
    srcs = glob(["load/*"]) + [
        "//tools/go",
        "//tools/java",
        "//tools/python",
    ],
    visibility = [
        "//tests:__subpackages__",
        "//tools:__pkg__",
    ],
)
