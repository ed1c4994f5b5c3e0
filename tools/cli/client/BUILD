package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "memory_text",
    srcs = ["memory_text.cc"],
    hdrs = ["memory_text.h"],
    deps = [
        "//engine/types:address",
        "//io/telemetry:agent_status",
        "//io/os:escape",
        "//tools/base:words",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# What all commands share that talk to an agent.
cc_library(
    name = "ask",
    srcs = ["ask.cc"],
    hdrs = ["ask.h"],
    deps = [
        "//engine/types:ids",
        "//engine/types:request",
        "//io/secure:certificate_files",
        "//io/os:escape",
        "//io/discovery:resolver",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "//io/local:client",
        "//io/local:path",
        "//io/local:protocol",
        "//io/secure:certificates",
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
    name = "lock_json",
    srcs = ["lock_json.cc"],
    hdrs = ["lock_json.h"],
    deps = [
        ":ask",
        "//engine/types:demand",
        "//engine/types:lock_event",
        "//engine/types:member",
        "//engine/types:request",
        "//io/api:lock_query",
        "//tools/base:json_text",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "overview",
    srcs = ["overview.cc"],
    hdrs = ["overview.h"],
    deps = [
        ":ask",
        "//io/telemetry:agent_status",
        "//io/os:escape",
        "//io/api:lock_query",
        "//tools/base:interrupt",
        "//tools/base:output",
        "//tools/base:table",
        "//tools/base:words",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
