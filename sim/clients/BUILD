# The workload and its history: see README.md.

package(default_visibility = [
    "//sim/report:__subpackages__",
    "//sim/run:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# The history of client operations, and its JSON format.
cc_library(
    name = "history",
    srcs = ["history.cc"],
    hdrs = ["history.h"],
    deps = [
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:request",
        "//sim/world:instant",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@nlohmann_json//:json",
    ],
)

# Checks that a history is linearizable.
cc_library(
    name = "linearizability",
    srcs = [
        "linearizability.cc",
        "linearizability_search.cc",
    ],
    hdrs = ["linearizability.h"],
    deps = [
        ":history",
        "//engine/types:demand",
        "//engine/types:ids",
        "//engine/types:request",
        "//sim/judge:complaint",
        "//sim/judge:demands",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
    ],
)

# The resources that locks protect, and the visits of holders to them.
cc_library(
    name = "resource",
    srcs = ["resource.cc"],
    hdrs = ["resource.h"],
    deps = [
        "//engine/types:ids",
        "//sim/judge:checkers",
        "//sim/world",
        "//sim/world:agenda",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "workload",
    srcs = ["workload.cc"],
    hdrs = ["workload.h"],
    deps = [
        ":history",
        ":linearizability",
        ":resource",
        "//engine/types:action",
        "//engine/types:demand",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/client",
        "//sim/judge:checkers",
        "//sim/world",
        "//sim/world:agenda",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
