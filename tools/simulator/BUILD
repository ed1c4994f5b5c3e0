# The programs of the simulator: //tools:simulate, :explore and :mutants.

package(default_visibility = ["//tests:__subpackages__"])

# Runs a function in a child process.
cc_library(
    name = "isolated",
    srcs = ["isolated.cc"],
    hdrs = ["isolated.h"],
)

# Runs many seeds, in several processes.
cc_library(
    name = "campaign",
    srcs = ["campaign.cc"],
    hdrs = ["campaign.h"],
    deps = [
        "//sim/run:runner",
        "//sim/world:fault",
        "//sim/world:trace",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
)

# Shrinks a failing run.
cc_library(
    name = "shrinking",
    srcs = ["shrinking.cc"],
    hdrs = ["shrinking.h"],
    deps = [
        ":isolated",
        "//sim/run:runner",
        "//sim/run:shrink",
        "//sim/world:choices",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
)

# The files that show a run.
cc_library(
    name = "run_files",
    srcs = ["run_files.cc"],
    hdrs = ["run_files.h"],
    visibility = ["//visibility:private"],
    deps = [
        "//sim/report:perfetto",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/report/page",
        "//sim/world",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

# The command line of the simulator: see //sim.
cc_library(
    name = "simulate_main",
    srcs = ["simulate.cc"],
    visibility = [
        "//tests/mutants:__pkg__",
        "//tools:__pkg__",
    ],
    deps = [
        ":campaign",
        ":run_files",
        ":shrinking",
        "//sim/clients:history",
        "//sim/clients:resource",
        "//sim/report:heading",
        "//sim/run:plan",
        "//sim/run:runner",
        "//sim/run:verify",
        "//sim/world:choices",
        "//sim/world:trace",
        "//tools/base:child_process",
        "//tools/base:flags",
        "//tools/base:version",
        "//tools/install:command_page",
        "@cli11//:cli11",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
    ],
    alwayslink = True,
)

cc_library(
    name = "mutants_main",
    testonly = True,
    srcs = ["mutants.cc"],
    visibility = ["//tools:__pkg__"],
    deps = [
        "//engine/base:random",
        "//tools/base:child_process",
        "//tools/base:table",
        "@cli11//:cli11",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
    alwayslink = True,
)

cc_library(
    name = "explore_main",
    srcs = ["explore.cc"],
    visibility = ["//tools:__pkg__"],
    deps = [
        "//sim/explore:choice",
        "//sim/explore:explorer",
        "//sim/explore:machine",
        "//sim/explore:small_world",
        "//sim/explore:story",
        "//sim/explore:walker",
        "//sim/judge:complaint",
        "//tools/base:flags",
        "@cli11//:cli11",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
    alwayslink = True,
)
