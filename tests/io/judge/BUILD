# The lock service, its handles and the local server in virtual time, judged:
# io_judge_test.cc says how to run it.

load("//tests/mutants:mutant.bzl", "test_of_mutants")

# As //engine and //sim are in every build (.bazelrc): it runs hundreds of seeds.
COPTS = ["-O2"]

cc_library(
    name = "virtual_time",
    srcs = ["virtual_time.cc"],
    hdrs = ["virtual_time.h"],
    copts = COPTS,
    deps = [
        "//engine/types:address",
        "//engine/types:event",
        "//sim/world:agenda",
        "//sim/world:choices",
        "//sim/world:instant",
        "//sim/world:network",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "virtual_driver",
    srcs = ["virtual_driver.cc"],
    hdrs = ["virtual_driver.h"],
    copts = COPTS,
    deps = [
        ":virtual_time",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/base:overloaded",
        "//io/driver:engine_driver",
        "//io/os:event_loop",
        "//io/net:transport",
        "//sim/world:chance",
        "//sim/world:clock",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "judge",
    srcs = [
        "judge.cc",
        "judge_cache.cc",
    ],
    hdrs = ["judge.h"],
    copts = COPTS,
    deps = [
        ":virtual_driver",
        ":virtual_time",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:request",
        "//engine/base:strong_id",
        "//io/service:grant",
        "//io/api:held_lock",
        "//sim/judge:complaint",
        "//sim/world:clock",
        "//sim/world:trace",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "embedder",
    srcs = ["embedder.cc"],
    hdrs = ["embedder.h"],
    copts = COPTS,
    deps = [
        ":judge",
        "//engine/base:check",
        "//engine/types:ids",
        "//io/api:coordinator",
        "//io/api:held_lock",
        "//sim/world:chance",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "local_program",
    srcs = ["local_program.cc"],
    hdrs = ["local_program.h"],
    copts = COPTS,
    deps = [
        ":judge",
        ":virtual_time",
        "//engine/base:check",
        "//engine/types:ids",
        "//io/os:frame_reader",
        "//io/os:socket",
        "//io/local:path",
        "//io/local:protocol",
        "//sim/judge:complaint",
        "//sim/world:chance",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "run",
    srcs = ["run.cc"],
    hdrs = ["run.h"],
    copts = COPTS,
    deps = [
        ":embedder",
        ":judge",
        ":local_program",
        ":virtual_driver",
        ":virtual_time",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:options",
        "//engine/base:random",
        "//engine/locks:token_counter",
        "//io/api:coordinator",
        "//io/service:lock_service",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:network",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

test_of_mutants(
    name = "io_judge_test",
    size = "medium",
    data = ["seeds.txt"],
    deps = [
        ":run",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest",
    ],
)
