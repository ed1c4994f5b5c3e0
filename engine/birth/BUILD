# How named founders agree on one birth, and what clusters that meet agree on.

package(default_visibility = [
    "//engine:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
])

cc_library(
    name = "loss_proof",
    srcs = ["loss_proof.cc"],
    hdrs = ["loss_proof.h"],
    deps = [
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:memory",
        "//engine/types:saved_state",
        "//engine/consensus:quorum",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "survivors",
    srcs = ["survivors.cc"],
    hdrs = ["survivors.h"],
    deps = [
        "//engine/types:fingerprint",
        "//engine/types:instant",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "birth",
    srcs = ["birth.cc"],
    hdrs = ["birth.h"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:observer",
        "//engine/wire:outbox",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/locks:token_counter",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What clusters of one name agree on when they meet.
cc_library(
    name = "merge",
    srcs = ["merge.cc"],
    hdrs = ["merge.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:command",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/locks:token_counter",
        "//engine/wire:message",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "majority_watch",
    srcs = ["majority_watch.cc"],
    hdrs = ["majority_watch.h"],
    deps = [
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:options",
        "//engine/types:saved_state",
        "//engine/consensus:quorum",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "witness",
    srcs = ["witness.cc"],
    hdrs = ["witness.h"],
    deps = [
        "//engine/types:address",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:saved_state",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/time",
    ],
)

exports_files([
    "majority_watch.cc",
    "witness.cc",
])
