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
        "//engine:action",
        "//engine:check",
        "//engine:command",
        "//engine:demand",
        "//engine:fingerprint",
        "//engine:ids",
        "//engine:instant",
        "//engine:limits",
        "//engine:observer",
        "//engine:options",
        "//engine:overloaded",
        "//engine:request",
        "//engine:sharded_map",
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
        "//io:__pkg__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//engine:command",
        "//engine:demand",
        "//engine:limits",
        "//engine:request",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)
