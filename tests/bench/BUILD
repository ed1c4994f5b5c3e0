# Google Benchmarks: bazel run -c opt //tests/bench:codec_bench

cc_binary(
    name = "locks_bench",
    testonly = True,
    srcs = ["locks_bench.cc"],
    tags = ["benchmark"],
    deps = [
        "//engine:check",
        "//engine:cluster_time",
        "//engine:command",
        "//engine:demand",
        "//engine:ids",
        "//engine:options",
        "//engine:random",
        "//engine:request",
        "//engine/locks:lock_history",
        "//engine/locks:lock_table",
        "//io:coordinator",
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
        "//engine:check",
        "//engine:command",
        "//engine:ids",
        "//engine:instant",
        "//engine:options",
        "//engine:request",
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
        "//engine:address",
        "//engine:cluster_time",
        "//engine:command",
        "//engine:ids",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "//engine/wire:checksum",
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
        "//engine:check",
        "//engine:ids",
        "//engine:saved_state",
        "//engine:shared_bytes",
        "//io:journal_dir",
        "//io:socket",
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
        "//engine:check",
        "//engine:node",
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
        "//engine:check",
        "//engine:ids",
        "//engine:random",
        "//engine:request",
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
        "//engine:check",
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
        "//engine:check",
        "//engine:node",
        "//sim/explore:choice",
        "//sim/explore:explorer",
        "//sim/explore:small_world",
        "//sim/explore:turn_cache",
        "//sim/explore:walker",
        "//sim/world:host",
        "@com_google_benchmark//:benchmark_main",
    ],
)
