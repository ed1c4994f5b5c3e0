package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "flag_names",
    srcs = ["flag_names.cc"],
    hdrs = ["flag_names.h"],
    deps = [
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "log_output",
    srcs = ["log_output.cc"],
    hdrs = ["log_output.h"],
    deps = [
        "//engine/base:overloaded",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//tools/base:json_text",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "state_place",
    srcs = ["state_place.cc"],
    hdrs = ["state_place.h"],
    deps = [
        "//io/local:path",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "agent",
    srcs = ["agent.cc"],
    hdrs = ["agent.h"],
    deps = [
        ":flag_names",
        ":log_output",
        ":monitor_child",
        "//tools/cli/commands:monitor_command",
        ":state_place",
        "//engine/types:options",
        "//io/api:coordinator",
        "//io/discovery:endpoints",
        "//io/os:escape",
        "//io/telemetry:log",
        "//io/telemetry:log_event",
        "//io/os:socket",
        "//io/disk:state_dir",
        "//io/os:wait_deadline",
        "//io/local:path",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:service_manager",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "agent_flags",
    srcs = ["agent_flags.cc"],
    hdrs = ["agent_flags.h"],
    deps = [
        ":agent",
        ":log_output",
        "//engine/types:options",
        "//io/telemetry:log_event",
        "//tools/base:flags",
        "@cli11//:cli11",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "config_file",
    srcs = ["config_file.cc"],
    hdrs = ["config_file.h"],
    deps = [
        "//io/os:escape",
        "@cli11//:cli11",
        "@com_google_absl//absl/strings",
        "@tomlplusplus//:toml",
    ],
)

cc_library(
    name = "monitor_child",
    srcs = ["monitor_child.cc"],
    hdrs = ["monitor_child.h"],
    deps = [
        "//tools/cli/commands:monitor_command",
        "//io/telemetry:log",
        "//tools/base:child_process",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
