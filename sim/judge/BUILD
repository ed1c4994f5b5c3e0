# What must hold after each step: see README.md.

package(default_visibility = [
    "//sim/clients:__subpackages__",
    "//sim/explore:__subpackages__",
    "//sim/report:__subpackages__",
    "//sim/run:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "complaint",
    hdrs = ["complaint.h"],
)

cc_library(
    name = "demands",
    srcs = ["demands.cc"],
    hdrs = ["demands.h"],
    deps = [
        "//engine/types:demand",
        "//engine/types:ids",
    ],
)

# The rules of the lock table, written a second time.
cc_library(
    name = "lock_model",
    srcs = [
        "lock_model.cc",
        "lock_model_claims.cc",
        "lock_model_holding.cc",
        "lock_model_views.cc",
    ],
    hdrs = ["lock_model.h"],
    deps = [
        ":complaint",
        ":demands",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:lock_event",
        "//engine/types:request",
        "//engine/locks:lock_table",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

# The properties, each by itself.
cc_library(
    name = "checkers",
    srcs = ["checkers.cc"],
    hdrs = ["checkers.h"],
    deps = [
        ":complaint",
        ":demands",
        "//engine/base:check",
        "//engine/types:cluster_time",
        "//engine/types:demand",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:member",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/base:checksum",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "election_checkers",
    srcs = ["election_checkers.cc"],
    hdrs = ["election_checkers.h"],
    deps = [
        ":complaint",
        "//engine/types:ids",
        "//engine/types:saved_state",
    ],
)

cc_library(
    name = "kicked",
    srcs = ["kicked.cc"],
    hdrs = ["kicked.h"],
    deps = [
        ":complaint",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/base:overloaded",
        "//engine/types:saved_state",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "session_lengths",
    srcs = ["session_lengths.cc"],
    hdrs = ["session_lengths.h"],
    deps = [
        ":complaint",
        "//engine/types:command",
        "//engine/types:ids",
        "//engine/types:saved_state",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "belief_checkers",
    srcs = ["belief_checkers.cc"],
    hdrs = ["belief_checkers.h"],
    deps = [
        ":complaint",
        "//engine/types:action",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:request",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "grant_order",
    srcs = ["grant_order.cc"],
    hdrs = ["grant_order.h"],
    deps = [
        ":complaint",
        ":demands",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:limits",
        "//engine/types:request",
        "@com_google_absl//absl/container:btree",
    ],
)

cc_library(
    name = "convergence",
    srcs = ["convergence.cc"],
    hdrs = ["convergence.h"],
    deps = [
        ":complaint",
        ":lock_model",
        "//engine/types:ids",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/client",
        "//engine/membership",
        "//engine/wire:message",
        "//sim/world",
    ],
)

# What feeds them.
cc_library(
    name = "judge",
    srcs = [
        "judge.cc",
        "judge_log.cc",
    ],
    hdrs = ["judge.h"],
    deps = [
        ":belief_checkers",
        ":checkers",
        ":complaint",
        ":convergence",
        ":departure",
        ":election_checkers",
        ":endings",
        ":grant_order",
        ":kicked",
        ":lock_model",
        ":lock_stories",
        ":majority_reports",
        ":session_lengths",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/birth:majority_watch",
        "//engine/types:member",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/base:overloaded",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/client",
        "//engine/consensus",
        "//engine/consensus:quorum",
        "//engine/locks:lock_table",
        "//engine/membership",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/world",
        "//sim/world:host",
        "//sim/world:instant",
        "//sim/world:network",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# When a node must report that the majority is lost.
cc_library(
    name = "majority_reports",
    srcs = ["majority_reports.cc"],
    hdrs = ["majority_reports.h"],
    deps = [
        ":complaint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

# When a cluster may end.
cc_library(
    name = "endings",
    srcs = ["endings.cc"],
    hdrs = ["endings.h"],
    deps = [
        ":complaint",
        "//engine/types:ids",
        "@com_google_absl//absl/time",
    ],
)

# What a node must have done before it leaves.
cc_library(
    name = "departure",
    srcs = ["departure.cc"],
    hdrs = ["departure.h"],
    deps = [":complaint"],
)

cc_library(
    name = "lock_stories",
    srcs = ["lock_stories.cc"],
    hdrs = ["lock_stories.h"],
    deps = [
        ":complaint",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:lock_event",
        "//engine/types:request",
        "@com_google_absl//absl/strings",
    ],
)
