package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# A lock as a process that acts under it sees it, by this machine's clocks.
cc_library(
    name = "belief_watch",
    srcs = ["belief_watch.cc"],
    hdrs = ["belief_watch.h"],
    deps = [
        "//tools/cli/client:ask",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/os:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "watchdog",
    srcs = ["watchdog.cc"],
    hdrs = ["watchdog.h"],
    deps = [
        "//tools/cli/client:ask",
        ":belief_watch",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/os:escape",
        "//io/os:socket",
        "//tools/base:words",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "run_command",
    srcs = ["run_command.cc"],
    hdrs = ["run_command.h"],
    deps = [
        "//tools/cli/client:ask",
        ":belief_watch",
        "//tools/cli/commands:lock_commands",
        ":watchdog",
        "//engine/base:check",
        "//engine/types:ids",
        "//engine/types:request",
        "//io/os:escape",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "hold_lock",
    srcs = ["hold_lock.cc"],
    hdrs = ["hold_lock.h"],
    deps = [
        "//tools/cli/client:ask",
        ":belief_watch",
        "//tools/cli/commands:lock_commands",
        "//engine/base:check",
        "//engine/types:request",
        "//io/os:escape",
        "//io/os:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "recipe_commands",
    srcs = ["recipe_commands.cc"],
    hdrs = ["recipe_commands.h"],
    deps = [
        "//tools/cli/client:ask",
        "//tools/cli/commands:inspect_commands",
        ":run_command",
        "//engine/base:check",
        "//io/recipes:cron_schedule",
        "//io/recipes:election",
        "//io/os:escape",
        "//io/api:lock_query",
        "//io/os:socket",
        "//io/local:protocol",
        "//tools/base:child_process",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:output",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
