package(default_visibility = [
    "//engine:__subpackages__",
    "//io:__subpackages__",
    "//sim:__subpackages__",
    "//tests:__subpackages__",
])

cc_library(
    name = "client",
    srcs = [
        "client.cc",
        "client_belief.cc",
        "client_reads.cc",
        "client_requests.cc",
    ],
    hdrs = ["client.h"],
    deps = [
        ":refusals",
        "//engine/types:action",
        "//engine/base:check",
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:limits",
        "//engine/types:observer",
        "//engine/types:options",
        "//engine/base:overloaded",
        "//engine/types:request",
        "//engine/base:sharded_map",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

# Why requests are refused, for people.
cc_library(
    name = "refusals",
    srcs = ["refusals.cc"],
    hdrs = ["refusals.h"],
    visibility = [
        "//io:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:limits",
        "//engine/types:request",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
