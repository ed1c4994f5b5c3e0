# The agent, and the command line that talks to it: //tools:cachalot.

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "flag_names",
    srcs = ["flag_names.cc"],
    hdrs = ["flag_names.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "log_output",
    srcs = ["log_output.cc"],
    hdrs = ["log_output.h"],
    deps = [
        "//engine:overloaded",
        "//io:log",
        "//io:log_event",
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
    name = "memory_text",
    srcs = ["memory_text.cc"],
    hdrs = ["memory_text.h"],
    deps = [
        "//engine:address",
        "//io:agent_status",
        "//io:escape",
        "//tools/base:words",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "agent_cluster",
    srcs = ["agent_cluster.cc"],
    hdrs = ["agent_cluster.h"],
    data = ["//tools:cachalot"],
    deps = [
        "//engine:address",
        "//engine:check",
        "//io:socket",
        "//io:wait_deadline",
        "//tools/base:child_process",
        "//tools/base:interrupt",
        "//tools/base:words",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
)

cc_library(
    name = "agent",
    srcs = ["agent.cc"],
    hdrs = ["agent.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":flag_names",
        ":log_output",
        ":state_place",
        "//engine:options",
        "//io:coordinator",
        "//io:endpoints",
        "//io:log",
        "//io:log_event",
        "//io:socket",
        "//io:state_dir",
        "//io:wait_deadline",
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
    visibility = ["//visibility:private"],
    deps = [
        ":agent",
        ":log_output",
        "//engine:options",
        "//io:log_event",
        "//tools/base:flags",
        "@cli11//:cli11",
        "@com_google_absl//absl/strings",
    ],
)

# What all commands share that talk to an agent.
cc_library(
    name = "ask",
    srcs = ["ask.cc"],
    hdrs = ["ask.h"],
    visibility = ["//tests/e2e:__pkg__"],
    deps = [
        "//engine:ids",
        "//engine:request",
        "//io:escape",
        "//io:socket",
        "//io:wait_deadline",
        "//io/local:client",
        "//io/local:path",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:json_text",
        "//tools/base:output",
        "//tools/base:words",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "client_commands",
    srcs = ["client_commands.cc"],
    hdrs = ["client_commands.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        ":lock_json",
        ":memory_text",
        "//engine:address",
        "//engine:demand",
        "//engine:member",
        "//engine:request",
        "//engine:survival",
        "//io:agent_status",
        "//io:escape",
        "//io:lock_query",
        "//io:survival_text",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:output",
        "//tools/base:table",
        "//tools/base:words",
        "//tools/monitor:dropped",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "admin_commands",
    srcs = ["admin_commands.cc"],
    hdrs = ["admin_commands.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        "//engine:member",
        "//engine:request",
        "//io:escape",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:json_text",
        "//tools/base:output",
        "//tools/base:words",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "lock_commands",
    srcs = ["lock_commands.cc"],
    hdrs = ["lock_commands.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        "//engine:demand",
        "//engine:ids",
        "//engine:request",
        "//engine:survival",
        "//io:escape",
        "//io:survival_text",
        "//io:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:output",
        "//tools/base:words",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What stands in the journal of an agent.
cc_library(
    name = "journal_command",
    srcs = ["journal_command.cc"],
    hdrs = ["journal_command.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        "//engine:options",
        "//engine:saved_state",
        "//engine/storage:journal",
        "//io:escape",
        "//io:journal_dir",
        "//tools/base:exit_codes",
        "//tools/base:json_text",
        "//tools/base:output",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

# What a cluster that lost all its directories needs of the one before it.
cc_library(
    name = "snapshot_command",
    srcs = ["snapshot_command.cc"],
    hdrs = ["snapshot_command.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        "//engine:ids",
        "//engine:options",
        "//io:agent_status",
        "//io:escape",
        "//io:snapshot_file",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:output",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "config_file",
    srcs = ["config_file.cc"],
    hdrs = ["config_file.h"],
    visibility = ["//visibility:private"],
    deps = [
        "//io:escape",
        "@cli11//:cli11",
        "@com_google_absl//absl/strings",
        "@tomlplusplus//:toml",
    ],
)

cc_library(
    name = "monitor_command",
    srcs = ["monitor_command.cc"],
    hdrs = ["monitor_command.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        "//io:agent_status",
        "//io:wait_deadline",
        "//io/local:client",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:interrupt",
        "//tools/base:output",
        "//tools/monitor:http_server",
        "//tools/monitor:metrics",
        "//tools/monitor:process_use",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# A lock as a process that acts under it sees it, by this machine's clocks.
cc_library(
    name = "belief_watch",
    srcs = ["belief_watch.cc"],
    hdrs = ["belief_watch.h"],
    visibility = ["//tests/e2e:__pkg__"],
    deps = [
        ":ask",
        "//engine:check",
        "//engine:ids",
        "//engine:request",
        "//io:wait_deadline",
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
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        ":belief_watch",
        "//engine:check",
        "//engine:ids",
        "//engine:request",
        "//io:escape",
        "//io:socket",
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
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        ":belief_watch",
        ":lock_commands",
        ":watchdog",
        "//engine:check",
        "//engine:ids",
        "//engine:request",
        "//io:escape",
        "//io:socket",
        "//io:wait_deadline",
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
    visibility = ["//visibility:private"],
    deps = [
        ":ask",
        ":belief_watch",
        ":lock_commands",
        "//engine:check",
        "//engine:request",
        "//io:escape",
        "//io:wait_deadline",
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
    name = "cachalot_main",
    srcs = ["cachalot.cc"],
    visibility = ["//tools:__pkg__"],
    deps = [
        ":admin_commands",
        ":agent",
        ":agent_flags",
        ":ask",
        ":client_commands",
        ":config_file",
        ":hold_lock",
        ":inspect_commands",
        ":journal_command",
        ":lock_commands",
        ":monitor_command",
        ":recipe_commands",
        ":run_command",
        ":snapshot_command",
        ":watchdog",
        "//engine:demand",
        "//engine:ids",
        "//engine:limits",
        "//engine:options",
        "//io:escape",
        "//io/secure:key_ring",
        "//tools/base:exit_codes",
        "//tools/base:flags",
        "//tools/base:output",
        "//tools/base:version",
        "//tools/install:command_page",
        "@cli11//:cli11",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
    alwayslink = True,
)

cc_library(
    name = "lock_json",
    srcs = ["lock_json.cc"],
    hdrs = ["lock_json.h"],
    deps = [
        ":ask",
        "//engine:demand",
        "//engine:lock_event",
        "//engine:request",
        "//tools/base:json_text",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "inspect_commands",
    srcs = ["inspect_commands.cc"],
    hdrs = ["inspect_commands.h"],
    deps = [
        ":ask",
        ":lock_json",
        "//engine:lock_event",
        "//io:escape",
        "//io:lock_query",
        "//io:wait_deadline",
        "//io/local:protocol",
        "//tools/base:exit_codes",
        "//tools/base:output",
        "//tools/base:words",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "recipe_commands",
    srcs = ["recipe_commands.cc"],
    hdrs = ["recipe_commands.h"],
    deps = [
        ":ask",
        ":inspect_commands",
        ":run_command",
        "//engine:check",
        "//io:cron_schedule",
        "//io:election",
        "//io:escape",
        "//io:lock_query",
        "//io:socket",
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
