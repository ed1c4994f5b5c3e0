# `cachalot replay`: records of real members, shown as simulated runs are.

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "replay_command",
    srcs = ["replay_command.cc"],
    hdrs = ["replay_command.h"],
    deps = [
        "//engine/types:ids",
        "//engine/wire:codec",
        "//io/os:escape",
        "//io/record:replay",
        "//sim/report:record",
        "//sim/report/page:page",
        "//sim/world:describe",
        "//tools/base:words",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
