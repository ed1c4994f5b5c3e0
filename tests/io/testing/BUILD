load("//tools/build:room.bzl", "room")

# What the tests of several folders of io/ share.

room(
    name = "testing",
    exclude = ["failing_disk.*"],
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/net",
        "//io/os",
        "//io/telemetry",
        "@com_google_googletest//:gtest",
    ],
)

# Replaces system calls in every program that links it.
room(
    name = "failing_disk",
    srcs = ["failing_disk.cc"],
    hdrs = ["failing_disk.h"],
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//io/os",
    ],
)
