# How fast it is: //tools:bench.

package(default_visibility = ["//tests:__subpackages__"])

cc_library(
    name = "histogram",
    srcs = ["histogram.cc"],
    hdrs = ["histogram.h"],
    deps = [
        "//engine/base:check",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "bench_main",
    srcs = ["bench.cc"],
    visibility = ["//tools:__pkg__"],
    deps = [
        ":cost_workload",
        ":held_workload",
        ":histogram",
        ":outage_workload",
        ":pair_workload",
        ":reconnect_workload",
        "//tools/base:exit_codes",
        "//tools/base:flags",
        "//tools/base:interrupt",
        "//tools/harness:agent_cluster",
        "@cli11//:cli11",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
    alwayslink = True,
)

cc_library(
    name = "pair_workload",
    srcs = ["pair_workload.cc"],
    hdrs = ["pair_workload.h"],
    deps = [
        ":histogram",
        "//engine/types:demand",
        "//engine/types:request",
        "//io/local:client",
        "//io/local:protocol",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/container:flat_hash_map",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
)

cc_library(
    name = "outage_workload",
    srcs = ["outage_workload.cc"],
    hdrs = ["outage_workload.h"],
    deps = [
        "//engine/types:request",
        "//io/local:client",
        "//io/local:protocol",
        "//tools/base:child_process",
        "//tools/base:interrupt",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
)

cc_library(
    name = "held_workload",
    srcs = ["held_workload.cc"],
    hdrs = ["held_workload.h"],
    deps = [
        ":pair_workload",
        "//engine/types:request",
        "//io/telemetry:agent_status",
        "//io/api:coordinator",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "reconnect_workload",
    srcs = ["reconnect_workload.cc"],
    hdrs = ["reconnect_workload.h"],
    deps = [
        "//io/local:client",
        "//io/secure:certificates",
        "//tools/harness:agent_cluster",
        "//tools/secure:authority",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "cost_workload",
    srcs = ["cost_workload.cc"],
    hdrs = ["cost_workload.h"],
    deps = [
        ":pair_workload",
        "//engine/base:check",
        "//tools/base:interrupt",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)
