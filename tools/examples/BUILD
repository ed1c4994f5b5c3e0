load("//tools/build:room.bzl", "room")

# Programs that show what locks do: //tools:demo, //tools:lock_by_key and
# //tools:time_lock.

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
    name = "lock_by_key_main",
    srcs = ["lock_by_key.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [
        "//io/api",
        "//io/recipes",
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
