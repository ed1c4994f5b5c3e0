package(default_visibility = [
    "//tests:__subpackages__",
])

cc_library(
    name = "kept_log",
    testonly = True,
    hdrs = ["kept_log.h"],
    deps = [
        "//io/telemetry:log",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
    ],
)

cc_library(
    name = "scripted_names",
    testonly = True,
    hdrs = ["scripted_names.h"],
    deps = [
        "//engine/types:address",
        "//io/discovery:resolver",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "scripted_network",
    testonly = True,
    hdrs = ["scripted_network.h"],
    deps = [
        "//engine/types:address",
        "//io/discovery:local_network",
        "//io/os:socket",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "members",
    testonly = True,
    hdrs = ["members.h"],
    deps = [
        "//io/api:coordinator",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

cc_library(
    name = "watched_save",
    testonly = True,
    srcs = ["watched_save.cc"],
    hdrs = ["watched_save.h"],
    deps = ["@com_google_googletest//:gtest"],
)

cc_library(
    name = "failing_disk",
    testonly = True,
    srcs = ["failing_disk.cc"],
    hdrs = ["failing_disk.h"],
    deps = [
        "//engine/base:check",
        "//engine/base:random",
        "//io/os:socket",
    ],
)

cc_library(
    name = "three_members",
    hdrs = ["three_members.h"],
    testonly = True,
    deps = [
        ":members",
        "//io/api:coordinator",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

cc_library(
    name = "connect_from",
    hdrs = ["connect_from.h"],
    testonly = True,
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//io/os:socket",
    ],
)

cc_library(
    name = "transport_fixture",
    hdrs = ["transport_fixture.h"],
    testonly = True,
    deps = [
        ":connect_from",
        "//io/net:transport",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)
