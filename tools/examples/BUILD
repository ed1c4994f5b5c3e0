# Programs that show what locks do: //tools:demo and //tools:time_lock.

package(default_visibility = ["//tests:__subpackages__"])

cc_library(
    name = "lock_time",
    srcs = ["lock_time.cc"],
    hdrs = ["lock_time.h"],
    deps = [
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "demo_main",
    srcs = ["demo.cc"],
    visibility = ["//tools:__pkg__"],
    deps = [
        "//engine/types:ids",
        "//tools/base:child_process",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:words",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
    alwayslink = True,
)

cc_library(
    name = "time_lock_main",
    srcs = ["time_lock.cc"],
    visibility = ["//tools:__pkg__"],
    deps = [
        ":lock_time",
        "//engine/types:request",
        "//io/api:coordinator",
        "//io/os:escape",
        "//io/os:wait_deadline",
        "//tools/base:exit_codes",
        "//tools/base:flags",
        "//tools/base:interrupt",
        "//tools/base:output",
        "//tools/base:version",
        "//tools/base:words",
        "@cli11//:cli11",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
    alwayslink = True,
)
