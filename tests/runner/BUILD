load("//tools/build:room.bzl", "room")

# What every test program is started by: see //tools/build:room_tests.bzl.
room(
    name = "runner",
    exclude = ["main.cc"],
    deps = ["@com_google_googletest//:gtest"],
)

room(
    name = "main",
    srcs = ["main.cc"],
    hdrs = [],
    deps = [":runner"],
)
