# Google Benchmarks: bazel run -c opt //tests/bench:codec_bench

cc_binary(
    name = "locks_bench",
    testonly = True,
    srcs = ["locks_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/types:request",
        "//engine/locks:lock_history",
        "//engine/locks:lock_table",
        "//io/api:coordinator",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "client_bench",
    testonly = True,
    srcs = ["client_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/client",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "codec_bench",
    testonly = True,
    srcs = ["codec_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/base:checksum",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "journal_bench",
    testonly = True,
    srcs = ["journal_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//io/disk:journal_dir",
        "//io/os:socket",
        "@com_google_absl//absl/strings",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "node_bench",
    testonly = True,
    srcs = ["node_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//engine/node:node",
        "//sim/world",
        "//sim/world:choices",
        "//sim/world:host",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "history_bench",
    testonly = True,
    srcs = ["history_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/base:random",
        "//engine/types:request",
        "//sim/clients:history",
        "//sim/clients:linearizability",
        "//sim/world:instant",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "runner_bench",
    testonly = True,
    srcs = ["runner_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//sim/run:plan",
        "//sim/run:runner",
        "//sim/world",
        "//sim/world:choices",
        "//sim/world:host",
        "@com_google_absl//absl/time",
        "@com_google_benchmark//:benchmark_main",
    ],
)

cc_binary(
    name = "explore_bench",
    testonly = True,
    srcs = ["explore_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine/base:check",
        "//engine/node:node",
        "//sim/explore:choice",
        "//sim/explore:explorer",
        "//sim/explore:small_world",
        "//sim/explore:turn_cache",
        "//sim/explore:walker",
        "//sim/world:host",
        "@com_google_benchmark//:benchmark_main",
    ],
)
