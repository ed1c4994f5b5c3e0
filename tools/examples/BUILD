load("//tools/build:room.bzl", "room")

# Programs that show what locks do: //tools:demo and //tools:time_lock.

room(
    name = "lock_time",
    srcs = ["lock_time.cc"],
    hdrs = ["lock_time.h"],
)

room(
    name = "demo_main",
    srcs = [
        "demo.cc",
        "demo_member.cc",
    ],
    hdrs = ["demo_member.h"],
    alwayslink = True,
    deps = [
        "//io/api",
        "//io/os",
        "//tools/base",
    ],
)

room(
    name = "time_lock_main",
    srcs = ["time_lock.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [
        ":lock_time",
        "//engine/types",
        "//io/api",
        "//io/os",
        "//tools/base",
        "//tools/base:flags",
        "@cli11//:cli11",
    ],
)
