package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "ids",
    srcs = ["ids.cc"],
    hdrs = ["ids.h"],
    deps = [
        "//engine/base:strong_id",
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
    name = "address",
    srcs = ["address.cc"],
    hdrs = ["address.h"],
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
        "//engine/base:shared_bytes",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "memory",
    srcs = ["memory.cc"],
    hdrs = ["memory.h"],
    deps = [
        ":address",
        "//engine/base:check",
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
        "//engine/base:check",
        ":cluster_time",
        ":ids",
        ":memory",
        "//engine/base:shared_bytes",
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
    name = "options",
    srcs = ["options.cc"],
    hdrs = ["options.h"],
    deps = [
        ":address",
        ":limits",
        ":memory",
        ":observer",
        "//engine/base:checksum",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "origin",
    hdrs = ["origin.h"],
    deps = [":address"],
)

cc_library(
    name = "fingerprint",
    hdrs = ["fingerprint.h"],
    deps = [
        ":cluster_time",
        ":ids",
        ":instant",
        "//engine/base:random",
        "//engine/base:strong_id",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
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

exports_files([
    "action.h",
    "address.h",
    "cluster_time.h",
    "demand.cc",
    "demand.h",
    "ids.h",
    "instant.h",
    "lock_event.h",
    "member.h",
    "memory.cc",
    "memory.h",
    "observer.h",
    "options.h",
    "request.h",
    "saved_state.h",
    "survival.h",
])
