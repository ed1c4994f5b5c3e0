package(default_visibility = [
    "//tests:__subpackages__",
])

cc_library(
    name = "narrow_message",
    testonly = True,
    hdrs = ["narrow_message.h"],
    deps = [
        "//engine/base:check",
        "//engine/wire:message",
    ],
)

cc_library(
    name = "test_cluster",
    testonly = True,
    srcs = ["test_cluster.cc"],
    hdrs = ["test_cluster.h"],
    deps = [
        "//engine/base:check",
        "//engine/node:node",
        "//engine/base:overloaded",
        "//engine/types:saved_state",
        "//engine/storage:memory_file",
        "//sim/world:agenda",
        "//sim/world:instant",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest",
    ],
)

# What it includes of ours is its point.
cc_library(
    name = "minimal_driver",
    testonly = True,
    hdrs = ["minimal_driver.h"],
    deps = [
        "//engine/types:action",
        "//engine/types:event",
        "//engine/node:node",
    ],
)
