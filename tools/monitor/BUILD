# What a member says to monitors: `cachalot monitor`.

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "process_use",
    srcs = ["process_use.cc"],
    hdrs = ["process_use.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "dropped",
    hdrs = ["dropped.h"],
    deps = ["//io/telemetry:agent_status"],
)

cc_library(
    name = "metrics",
    srcs = ["metrics.cc"],
    hdrs = ["metrics.h"],
    deps = [
        ":dropped",
        ":process_use",
        "//engine/types:member",
        "//io/telemetry:agent_status",
        "//io/os:escape",
        "//io/api:version",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@prometheus_cpp//:core",
    ],
)

cc_library(
    name = "http_server",
    srcs = ["http_server.cc"],
    hdrs = ["http_server.h"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//io/discovery:host_port",
        "//io/os:socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@libevent//:http",
    ],
)

exports_files([
    "alerts.yaml",
    "dashboard.json",
])
