# One run, from its seed to its verdict: see README.md.

package(default_visibility = [
    "//sim/report:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "nemesis",
    srcs = [
        "nemesis.cc",
        "nemesis_disks.cc",
    ],
    hdrs = ["nemesis.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/types:memory",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//sim/world",
        "//sim/world:agenda",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:fault",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# All options of a run, drawn from a seed.
cc_library(
    name = "plan",
    srcs = ["plan.cc"],
    hdrs = ["plan.h"],
    deps = [
        ":nemesis",
        "//engine/types:options",
        "//sim/clients:resource",
        "//sim/clients:workload",
        "//sim/judge",
        "//sim/world",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:host",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Runs a plan.
cc_library(
    name = "runner",
    srcs = ["runner.cc"],
    hdrs = ["runner.h"],
    deps = [
        ":nemesis",
        ":plan",
        "//engine/types:action",
        "//engine/types:ids",
        "//engine/birth:majority_watch",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/client",
        "//engine/consensus",
        "//engine/consensus:log",
        "//sim/clients:history",
        "//sim/clients:resource",
        "//sim/clients:workload",
        "//sim/judge",
        "//sim/judge:checkers",
        "//sim/judge:departure",
        "//sim/judge:majority_reports",
        "//sim/world",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:fault",
        "//sim/world:host",
        "//sim/world:instant",
        "//sim/world:network",
        "//sim/world:trace",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Shrinks the choice log of a failing run.
cc_library(
    name = "shrink",
    srcs = ["shrink.cc"],
    hdrs = ["shrink.h"],
    deps = [
        "//sim/world:chance",
        "//sim/world:choices",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
    ],
)

# Finds the first difference of two runs of one seed.
cc_library(
    name = "verify",
    srcs = ["verify.cc"],
    hdrs = ["verify.h"],
    deps = [
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:event",
        "//sim/world",
        "//sim/world:describe",
        "//sim/world:host",
        "@com_google_absl//absl/strings",
    ],
)
