package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "host_port",
    srcs = ["host_port.cc"],
    hdrs = ["host_port.h"],
    deps = [
        "//engine/types:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "host_lookup",
    hdrs = ["host_lookup.h"],
    visibility = ["//visibility:public"],
    deps = [
        "//engine/types:address",
        "@com_google_absl//absl/status:statusor",
    ],
)

cc_library(
    name = "resolver",
    srcs = ["resolver.cc"],
    hdrs = ["resolver.h"],
    deps = [
        ":host_lookup",
        ":host_port",
        "//io/os:socket",
        "//engine/types:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "background_lookup",
    srcs = ["background_lookup.cc"],
    hdrs = ["background_lookup.h"],
    deps = [
        ":host_port",
        "//io/os:quiet_thread",
        ":resolver",
        "//engine/types:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "local_network",
    srcs = ["local_network.cc"],
    hdrs = ["local_network.h"],
    deps = [
        ":host_port",
        "//io/os:socket",
        "//engine/types:address",
        "@com_google_absl//absl/status",
    ],
)

cc_library(
    name = "seeds",
    srcs = ["seeds.cc"],
    hdrs = ["seeds.h"],
    deps = [
        ":host_port",
        ":local_network",
        "//io/os:socket",
        "//engine/types:address",
        "//engine/types:limits",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "seed_timing",
    hdrs = ["seed_timing.h"],
    visibility = ["//visibility:public"],
    deps = ["@com_google_absl//absl/time"],
)

# A thread that looks names up.
cc_library(
    name = "seed_resolver",
    srcs = ["seed_resolver.cc"],
    hdrs = ["seed_resolver.h"],
    deps = [
        ":background_lookup",
        ":host_lookup",
        ":host_port",
        "//io/os:quiet_thread",
        ":resolver",
        ":seed_timing",
        ":seeds",
        "//engine/base:random",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "endpoints",
    srcs = ["endpoints.cc"],
    hdrs = ["endpoints.h"],
    deps = [
        ":background_lookup",
        ":host_port",
        ":local_network",
        ":resolver",
        ":seeds",
        "//io/os:socket",
        "//engine/types:address",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

exports_files([
    "endpoints.cc",
    "host_lookup.h",
    "local_network.cc",
    "resolver.cc",
    "seed_resolver.cc",
    "seed_timing.h",
    "seeds.cc",
])
