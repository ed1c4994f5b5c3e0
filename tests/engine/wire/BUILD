package(default_visibility = [
    "//tests:__subpackages__",
])

cc_library(
    name = "message_generator",
    testonly = True,
    srcs = ["message_generator.cc"],
    hdrs = ["message_generator.h"],
    deps = [
        "//engine/types:command",
        "//engine/types:demand",
        "//engine/types:limits",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/base:shared_bytes",
        "//engine/wire:message",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "within_limits",
    testonly = True,
    srcs = ["within_limits.cc"],
    hdrs = ["within_limits.h"],
    deps = [
        "//engine/types:command",
        "//engine/types:limits",
        "//engine/base:overloaded",
        "//engine/types:saved_state",
        "//engine/wire:message",
        "@com_google_absl//absl/algorithm:container",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "hostile",
    testonly = True,
    srcs = ["hostile.cc"],
    hdrs = ["hostile.h"],
    deps = [
        ":within_limits",
        "//engine/base:check",
        "//engine/types:command",
        "//engine/types:limits",
        "//engine/base:random",
        "//engine/types:saved_state",
        "//engine/base:checksum",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_test(
    name = "codec_test",
    size = "small",
    srcs = ["codec_test.cc"],
    deps = [
        ":message_generator",
        "//engine/wire:codec",
        "//engine/wire:message",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "hostile_test",
    size = "small",
    srcs = ["hostile_test.cc"],
    deps = [
        ":hostile",
        ":message_generator",
        "//engine/types:limits",
        "//engine/base:random",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//engine/wire:wire_fbs",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
