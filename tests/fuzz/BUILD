load(":fuzz.bzl", "fuzz_target")

# Each target X has X_fuzz, for libFuzzer and thus for clang alone:
#   tools/bazel run --config=fuzz //tests/fuzz:codec_fuzz -- -max_total_time=60
# and X_fuzz_test, which runs generated inputs and replays findings.

cc_library(
    name = "corpus_main",
    testonly = True,
    srcs = ["corpus_main.cc"],
    hdrs = ["corpus.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "codec_fuzz_target",
    testonly = True,
    srcs = ["codec_fuzz.cc"],
    deps = [
        "//tests/engine/wire:hostile",
        "@com_google_absl//absl/strings",
    ],
    alwayslink = True,
)

cc_test(
    name = "codec_fuzz_test",
    size = "small",
    srcs = ["codec_corpus.cc"],
    deps = [
        ":codec_fuzz_target",
        ":corpus_main",
        "//engine/base:random",
        "//engine/wire:codec",
        "//tests/engine/wire:hostile",
        "//tests/engine/wire:message_generator",
    ],
)

cc_binary(
    name = "codec_fuzz",
    testonly = True,
    linkopts = ["-fsanitize=fuzzer"],
    tags = ["manual"],
    deps = [":codec_fuzz_target"],
)

cc_library(
    name = "memory_file_fuzz_target",
    testonly = True,
    srcs = ["memory_file_fuzz.cc"],
    deps = [
        "//tests/engine/storage:memory_generator",
        "@com_google_absl//absl/strings",
    ],
    alwayslink = True,
)

cc_test(
    name = "memory_file_fuzz_test",
    size = "small",
    srcs = ["memory_file_corpus.cc"],
    deps = [
        ":corpus_main",
        ":memory_file_fuzz_target",
        "//engine/base:random",
        "//engine/storage:memory_file",
        "//tests/engine/storage:memory_generator",
        "//tests/engine/wire:hostile",
    ],
)

cc_binary(
    name = "memory_file_fuzz",
    testonly = True,
    linkopts = ["-fsanitize=fuzzer"],
    tags = ["manual"],
    deps = [":memory_file_fuzz_target"],
)

cc_library(
    name = "tape",
    testonly = True,
    hdrs = ["tape.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "contract_driver",
    testonly = True,
    srcs = ["contract_driver.cc"],
    hdrs = ["contract_driver.h"],
    deps = [
        "//engine/types:action",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/wire:codec",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "forger",
    testonly = True,
    srcs = ["forger.cc"],
    hdrs = ["forger.h"],
    deps = [
        ":tape",
        "//engine/types:address",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/consensus",
        "//engine/locks:lock_table",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "seam_fuzz_target",
    testonly = True,
    srcs = ["seam_fuzz.cc"],
    deps = [
        ":contract_driver",
        ":forger",
        ":tape",
        "//engine/types:event",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//tests/engine/wire:hostile",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
    alwayslink = True,
)

cc_test(
    name = "seam_fuzz_test",
    srcs = ["seam_corpus.cc"],
    deps = [
        ":corpus_main",
        ":seam_fuzz_target",
        "//engine/base:random",
    ],
)

cc_binary(
    name = "seam_fuzz",
    testonly = True,
    linkopts = ["-fsanitize=fuzzer"],
    tags = ["manual"],
    deps = [":seam_fuzz_target"],
)

cc_library(
    name = "brief_run",
    testonly = True,
    srcs = ["brief_run.cc"],
    hdrs = ["brief_run.h"],
    deps = [
        "//sim/run:runner",
        "//sim/world:choices",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "choices_fuzz_target",
    testonly = True,
    srcs = ["choices_fuzz.cc"],
    deps = [
        ":brief_run",
        "//engine/base:check",
        "//engine/base:random",
        "//sim/run:runner",
        "//sim/world:choices",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
    alwayslink = True,
)

cc_test(
    name = "choices_fuzz_test",
    srcs = ["choices_corpus.cc"],
    deps = [
        ":brief_run",
        ":choices_fuzz_target",
        ":corpus_main",
        "//sim/world:choices",
    ],
)

# Its inputs are long: give it -max_len=1000000.
cc_binary(
    name = "choices_fuzz",
    testonly = True,
    linkopts = ["-fsanitize=fuzzer"],
    tags = ["manual"],
    deps = [":choices_fuzz_target"],
)

cc_library(
    name = "take_input",
    srcs = ["take_input.cc"],
    hdrs = [
        "corpus.h",
        "input_file.h",
        "mutations.h",
    ],
    testonly = True,
    alwayslink = True,
    deps = [
        "//engine/base:check",
        "//engine/base:random",
        "//io/os:socket",
        "@com_google_absl//absl/strings",
    ],
)

fuzz_target(
    name = "frame_fuzz",
    deps = [
        "//engine/base:check",
        "//io/os:frame_reader",
    ],
)

fuzz_target(
    name = "datagram_fuzz",
    deps = [
        "//engine/base:check",
        "//io/secure:key_ring",
        "//io/secure:sealed_datagrams",
    ],
)

fuzz_target(
    name = "handshake_fuzz",
    deps = [
        "//engine/base:check",
        "//engine/storage:bytes",
        "//tests/io/secure:stream_pair",
        "//tests/io/secure:test_authority",
    ],
)

fuzz_target(
    name = "local_fuzz",
    deps = [
        "//engine/base:check",
        "//io/local:access_rules",
        "//io/local:protocol",
        "@com_google_absl//absl/status",
    ],
)

fuzz_target(
    name = "requests_fuzz",
    deps = [
        ":tape",
        "//engine/base:check",
        "//engine/types:limits",
        "//engine/base:random",
        "//io/api:embedded_coordinator",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "//tests/io/secure:test_authority",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

fuzz_target(
    name = "rules_fuzz",
    deps = [
        "//engine/base:check",
        "//io/local:access_rules",
        "//io/secure:key_ring",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

fuzz_target(
    name = "config_fuzz",
    deps = [
        "//engine/base:check",
        "//tools/cli/agent:agent",
        "//tools/cli/agent:agent_flags",
        "//tools/cli/agent:config_file",
    ],
)

fuzz_target(
    name = "http_fuzz",
    deps = [
        "//engine/base:check",
        "//io/os:socket",
        "//tools/monitor:http_server",
        "@com_google_absl//absl/strings",
    ],
)

fuzz_target(
    name = "journal_fuzz",
    deps = [
        "//engine/base:check",
        "//engine/types:saved_state",
        "//engine/storage:change_codec",
        "@com_google_absl//absl/status:statusor",
    ],
)

fuzz_target(
    name = "record_fuzz",
    deps = [
        "//engine/base:check",
        "//engine/record:steps",
        "//io/record:segment",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "lone_life",
    srcs = ["lone_life.cc"],
    hdrs = ["lone_life.h"],
    testonly = True,
    deps = [
        "//engine/node:node",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

fuzz_target(
    name = "restart_fuzz",
    deps = [
        ":lone_life",
        "//engine/base:check",
        "//engine/node:node",
        "//engine/storage:bytes",
        "//engine/storage:journal",
        "//engine/base:checksum",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

fuzz_target(
    name = "replay_fuzz",
    deps = [
        ":lone_life",
        "//engine/base:check",
        "//engine/node:node",
        "//engine/record:checkpoint",
        "//engine/record:steps",
        "//engine/storage:bytes",
        "//io/record:replay",
        "//io/record:segment",
        "@com_google_absl//absl/status:statusor",
    ],
)
