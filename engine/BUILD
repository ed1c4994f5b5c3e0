load(":public_headers.bzl", "ENGINE_HEADERS")

# The vocabulary of the engine: what its machines and both drivers use. And Node.

package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# The public headers for embedders include these, too.
exports_files(
    ["%s.h" % name for name in ENGINE_HEADERS],
    visibility = ["//io/include:__pkg__"],
)

exports_files(
    ["version.h"],
    visibility = ["//tools/install:__pkg__"],
)

cc_library(
    name = "check",
    srcs = ["check.cc"],
    hdrs = ["check.h"],
)

cc_library(
    name = "overloaded",
    hdrs = ["overloaded.h"],
)

cc_library(
    name = "strong_id",
    hdrs = ["strong_id.h"],
)

cc_library(
    name = "ids",
    srcs = ["ids.cc"],
    hdrs = ["ids.h"],
    deps = [
        ":strong_id",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "instant",
    hdrs = ["instant.h"],
    deps = ["@com_google_absl//absl/time"],
)

cc_library(
    name = "cluster_time",
    hdrs = ["cluster_time.h"],
    deps = ["@com_google_absl//absl/time"],
)

cc_library(
    name = "random",
    srcs = ["random.cc"],
    hdrs = ["random.h"],
    deps = [
        ":check",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "address",
    srcs = ["address.cc"],
    hdrs = ["address.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "shared_bytes",
    hdrs = ["shared_bytes.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "observer",
    hdrs = ["observer.h"],
    deps = [
        ":address",
        ":ids",
        ":member",
        ":request",
        ":survival",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "sharded_map",
    hdrs = ["sharded_map.h"],
    deps = ["@com_google_absl//absl/container:flat_hash_map"],
)

cc_library(
    name = "limits",
    hdrs = ["limits.h"],
    deps = ["@com_google_absl//absl/time"],
)

# Members as they are shown to each other, to callers and to operators.
cc_library(
    name = "member",
    srcs = ["member.cc"],
    hdrs = ["member.h"],
    deps = [
        ":address",
        ":ids",
    ],
)

cc_library(
    name = "demand",
    srcs = ["demand.cc"],
    hdrs = ["demand.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "request",
    srcs = ["request.cc"],
    hdrs = ["request.h"],
    deps = [
        ":demand",
        ":ids",
        ":instant",
        ":lock_event",
        ":member",
        "@com_google_absl//absl/time",
    ],
)

# The commands to the lock table and its replies: the wire and clients use them,
# too.
cc_library(
    name = "command",
    srcs = ["command.cc"],
    hdrs = ["command.h"],
    deps = [
        ":address",
        ":cluster_time",
        ":demand",
        ":ids",
        ":limits",
        ":request",
        ":shared_bytes",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "memory",
    srcs = ["memory.cc"],
    hdrs = ["memory.h"],
    deps = [
        ":address",
        ":check",
        ":fingerprint",
        ":ids",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "saved_state",
    srcs = ["saved_state.cc"],
    hdrs = ["saved_state.h"],
    deps = [
        ":address",
        ":check",
        ":cluster_time",
        ":ids",
        ":memory",
        ":shared_bytes",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "event",
    hdrs = ["event.h"],
    deps = [
        ":address",
        ":ids",
        ":request",
    ],
)

cc_library(
    name = "action",
    hdrs = ["action.h"],
    deps = [
        ":address",
        ":ids",
        ":instant",
        ":request",
        ":saved_state",
        "@com_google_absl//absl/container:inlined_vector",
    ],
)

cc_library(
    name = "version",
    hdrs = ["version.h"],
)

# How many deaths the cluster survives, and why it has no leader: for status
# lines.
cc_library(
    name = "survival",
    srcs = ["survival.cc"],
    hdrs = ["survival.h"],
    deps = [
        ":address",
        ":ids",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "majority_watch",
    srcs = ["majority_watch.cc"],
    hdrs = ["majority_watch.h"],
    deps = [
        ":fingerprint",
        ":ids",
        ":instant",
        ":options",
        ":saved_state",
        "//engine/consensus:quorum",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "options",
    srcs = ["options.cc"],
    hdrs = ["options.h"],
    deps = [
        ":address",
        ":limits",
        ":memory",
        ":observer",
        "//engine/wire:checksum",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "origin",
    hdrs = ["origin.h"],
    visibility = [
        "//engine:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [":address"],
)

cc_library(
    name = "witness",
    srcs = ["witness.cc"],
    hdrs = ["witness.h"],
    deps = [
        ":address",
        ":fingerprint",
        ":ids",
        ":instant",
        ":limits",
        ":saved_state",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "outbox",
    srcs = ["outbox.cc"],
    hdrs = ["outbox.h"],
    visibility = [
        "//engine:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":address",
        ":ids",
        ":saved_state",
        "//engine/wire:message",
    ],
)

cc_library(
    name = "fingerprint",
    hdrs = ["fingerprint.h"],
    deps = [
        ":cluster_time",
        ":ids",
        ":instant",
        ":random",
        ":strong_id",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# One member of the cluster: drivers call only its Step().
cc_library(
    name = "node",
    srcs = [
        "node.cc",
        "node_admin.cc",
        "node_birth.cc",
        "node_callers.cc",
        "node_duties.cc",
        "node_events.cc",
        "node_memory.cc",
        "node_merge.cc",
        "node_table.cc",
        "node_views.cc",
    ],
    hdrs = ["node.h"],
    deps = [
        ":action",
        ":check",
        ":event",
        ":fingerprint",
        ":ids",
        ":instant",
        ":limits",
        ":majority_watch",
        ":member",
        ":memory",
        ":observer",
        ":options",
        ":origin",
        ":outbox",
        ":overloaded",
        ":random",
        ":request",
        ":saved_state",
        ":survival",
        ":watches",
        ":witness",
        "//engine/birth",
        "//engine/birth:loss_proof",
        "//engine/birth:merge",
        "//engine/birth:survivors",
        "//engine/client",
        "//engine/consensus",
        "//engine/consensus:quorum",
        "//engine/consensus:voters",
        "//engine/locks:lock_history",
        "//engine/locks:lock_table",
        "//engine/locks:token_counter",
        "//engine/membership",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:inlined_vector",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "lock_event",
    srcs = ["lock_event.cc"],
    hdrs = ["lock_event.h"],
    deps = [
        ":demand",
        ":ids",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "watches",
    srcs = ["watches.cc"],
    hdrs = ["watches.h"],
    deps = [
        ":ids",
        ":instant",
        ":limits",
        ":lock_event",
        ":request",
        "//engine/locks:lock_history",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
    ],
)
