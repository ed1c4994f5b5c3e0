load("//tools/build:room.bzl", "room")

# Google Benchmarks, in one program:
#   tools/bazel run -c opt //tests/bench -- --benchmark_filter=NAME

room(
    name = "benchmarks",
    alwayslink = True,
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/client",
        "//engine/locks",
        "//engine/node",
        "//engine/record:fingerprint",
        "//engine/types",
        "//engine/wire",
        "//io/api",
        "//io/disk",
        "//io/os",
        "//sim/clients",
        "//sim/explore",
        "//sim/run",
        "//sim/world",
        "//sim/world:describe",
        "//tools/agent/json",
        "//tools/base",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "bench",
    testonly = True,
    deps = [":benchmarks"],
)
