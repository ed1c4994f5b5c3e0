package(default_visibility = [
    "//engine:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
])

cc_library(
    name = "log",
    srcs = ["log.cc"],
    hdrs = ["log.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "@com_google_absl//absl/container:btree",
    ],
)

cc_library(
    name = "quorum",
    hdrs = ["quorum.h"],
    deps = [
        "//engine/types:limits",
        "//engine/types:saved_state",
        "@com_google_absl//absl/container:inlined_vector",
    ],
)

cc_library(
    name = "progress",
    hdrs = ["progress.h"],
    deps = [
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:saved_state",
    ],
)

cc_library(
    name = "voters",
    srcs = ["voters.cc"],
    hdrs = ["voters.h"],
    deps = [
        ":quorum",
        "//engine/types:saved_state",
    ],
)

cc_library(
    name = "consensus",
    srcs = [
        "consensus.cc",
        "consensus_follower.cc",
        "consensus_leader.cc",
        "consensus_leaving.cc",
        "consensus_transfer.cc",
        "consensus_votes.cc",
    ],
    hdrs = ["consensus.h"],
    deps = [
        ":log",
        ":progress",
        ":quorum",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/wire:outbox",
        "//engine/base:overloaded",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)
