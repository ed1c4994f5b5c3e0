# What the programs have in common.

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "exit_codes",
    srcs = ["exit_codes.cc"],
    hdrs = ["exit_codes.h"],
    deps = [
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "flags",
    srcs = ["flags.cc"],
    hdrs = ["flags.h"],
    deps = [
        ":exit_codes",
        ":output",
        ":words",
        "@cli11//:cli11",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "service_manager",
    srcs = ["service_manager.cc"],
    hdrs = ["service_manager.h"],
    deps = [
        "//io/os:socket",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "interrupt",
    srcs = ["interrupt.cc"],
    hdrs = ["interrupt.h"],
    deps = [
        ":wall_wait",
        "//engine/base:check",
        "//io/os:wait_deadline",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "json_text",
    srcs = ["json_text.cc"],
    hdrs = ["json_text.h"],
    deps = [
        "//io/os:escape",
        "@com_google_absl//absl/strings",
        "@nlohmann_json//:json",
    ],
)

cc_library(
    name = "table",
    srcs = ["table.cc"],
    hdrs = ["table.h"],
    deps = [
        "//engine/base:check",
        "//io/os:escape",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "version",
    srcs = ["version.cc"],
    hdrs = ["version.h"],
    deps = [
        "//io/api:version",
        "@com_google_absl//absl/strings",
    ],
)

# A wait that notices when the wall clock is set.
cc_library(
    name = "wall_wait",
    srcs = ["wall_wait.cc"],
    hdrs = ["wall_wait.h"],
    deps = ["@com_google_absl//absl/time"],
)

cc_library(
    name = "words",
    srcs = ["words.cc"],
    hdrs = ["words.h"],
    deps = [
        "//engine/types:request",
        "//io/telemetry:agent_status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Programs run as children: agents under the demo, the bench and the tests.
cc_library(
    name = "child_process",
    srcs = ["child_process.cc"],
    hdrs = ["child_process.h"],
    deps = [
        ":interrupt",
        "//io/os:socket",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "output",
    srcs = ["output.cc"],
    hdrs = ["output.h"],
    deps = [
        "//engine/base:check",
        "//io/os:wait_deadline",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
    ],
)
