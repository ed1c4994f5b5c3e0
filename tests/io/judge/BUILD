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
        "//engine:address",
        "//engine:event",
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
        "//engine:action",
        "//engine:check",
        "//engine:event",
        "//engine:ids",
        "//engine:instant",
        "//engine:node",
        "//engine:options",
        "//engine:overloaded",
        "//io:engine_driver",
        "//io:event_loop",
        "//io:transport",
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
        "//engine:event",
        "//engine:ids",
        "//engine:instant",
        "//engine:limits",
        "//engine:request",
        "//engine:strong_id",
        "//io:grant",
        "//io:held_lock",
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
        "//engine:check",
        "//engine:ids",
        "//io:coordinator",
        "//io:held_lock",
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
        "//engine:check",
        "//engine:ids",
        "//io:frame_reader",
        "//io:socket",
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
        "//engine:address",
        "//engine:check",
        "//engine:options",
        "//engine:random",
        "//engine/locks:token_counter",
        "//io:coordinator",
        "//io:lock_service",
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
