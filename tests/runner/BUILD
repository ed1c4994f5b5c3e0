load("//tools/build:room.bzl", "room")

# What every test program is started by: see //tools/build:room_tests.bzl.
room(
    name = "runner",
    exclude = ["main.cc"],
    data = ["needs.sh"],
    deps = ["@com_google_googletest//:gtest"],
)

room(
    name = "main",
    srcs = ["main.cc"],
    hdrs = [],
    deps = [":runner"],
)

# For tests in Python and Bash that not every machine can run.
filegroup(
    name = "needs",
    srcs = [
        "needs.py",
        "needs.sh",
    ],
    visibility = ["//tests:__subpackages__"],
)

sh_test(
    name = "needs_test",
    size = "small",
    srcs = ["needs_test.sh"],
    data = ["needs.sh"],
)
