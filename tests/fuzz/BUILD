load("//tools/build:room.bzl", "joined_tests", "room")
load(":fuzz.bzl", "fuzz_target")

# Each target X has X_fuzz, for libFuzzer and thus for clang alone:
#   tools/bazel run --config=fuzz //tests/fuzz:codec_fuzz -- -max_total_time=60
# and X_fuzz_test, which runs generated inputs and replays findings.

room(
    name = "target",
    srcs = [],
    hdrs = ["corpus.h"],
)

room(
    name = "testing",
    exclude = [
        "*_fuzz.cc",
        "corpus.h",
        "corpus_main.cc",
        "take_input.cc",
    ],
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/consensus",
        "//engine/locks",
        "//engine/node",
        "//engine/record:fingerprint",
        "//engine/types",
        "//engine/wire",
        "//io/os",
        "//sim/run",
        "//sim/world",
        "//tests/engine/wire:testing",
    ],
)

room(
    name = "take_input",
    srcs = ["take_input.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [":target"],
)

room(
    name = "corpus_main",
    srcs = ["corpus_main.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [":target"],
)

joined_tests(
    name = "targets",
    parts = [file[:-len(".cc")] + "_body" for file in glob(["*_fuzz.cc"])],
)

cc_binary(
    name = "corpus",
    testonly = True,
    deps = [
        ":corpus_main",
        ":targets",
    ],
)

# Its inputs are long: give it -max_len=1000000.
fuzz_target(
    name = "choices_fuzz",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//sim/run",
        "//sim/world",
    ],
)

fuzz_target(
    name = "codec_fuzz",
    deps = [
        "//engine/base:random",
        "//engine/wire",
        "//tests/engine/wire:testing",
    ],
)

fuzz_target(
    name = "config_fuzz",
    deps = [
        "//engine/base",
        "//tools/agent",
        "//tools/base:flags",
    ],
)

fuzz_target(
    name = "crontab_fuzz",
    data = ["crontab_corpus.txt"],
    helpers = ":target",
    deps = [
        "//engine/base",
        "//engine/jobs",
        "//tools/cli/cron:readers",
    ],
)

fuzz_target(
    name = "datagram_fuzz",
    deps = [
        "//engine/base",
        "//io/secure",
    ],
)

fuzz_target(
    name = "frame_fuzz",
    deps = [
        "//engine/base",
        "//io/os",
    ],
)

fuzz_target(
    name = "handshake_fuzz",
    deps = [
        "//engine/base",
        "//engine/storage",
        "//tests/io/secure:testing",
    ],
)

fuzz_target(
    name = "http_codec_fuzz",
    deps = [
        "//engine/base",
        "//io/local",
        "//tools/agent/http",
    ],
)

fuzz_target(
    name = "http_fuzz",
    deps = [
        "//engine/base",
        "//io/os",
        "//tools/agent/monitor",
    ],
)

fuzz_target(
    name = "journal_fuzz",
    deps = [
        "//engine/base",
        "//engine/storage",
        "//engine/types",
    ],
)

fuzz_target(
    name = "local_fuzz",
    deps = [
        "//engine/base",
        "//io/local",
    ],
)

fuzz_target(
    name = "memory_file_fuzz",
    deps = [
        "//engine/base:random",
        "//engine/storage",
        "//tests/engine/storage:testing",
        "//tests/engine/wire:testing",
    ],
)

fuzz_target(
    name = "record_fuzz",
    deps = [
        "//engine/base",
        "//engine/record",
        "//io/record",
    ],
)

fuzz_target(
    name = "replay_fuzz",
    deps = [
        "//engine/base",
        "//engine/node",
        "//engine/record",
        "//engine/storage",
        "//io/record",
    ],
)

fuzz_target(
    name = "requests_fuzz",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/os",
        "//tests/io/secure:testing",
    ],
)

fuzz_target(
    name = "restart_fuzz",
    deps = [
        "//engine/base",
        "//engine/node",
        "//engine/storage",
    ],
)

fuzz_target(
    name = "rules_fuzz",
    deps = [
        "//engine/base",
        "//io/local",
        "//io/secure",
    ],
)

fuzz_target(
    name = "seam_fuzz",
    deps = ["//engine/base:random"],
)
