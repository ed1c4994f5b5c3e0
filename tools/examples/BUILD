load("//tools/build:room.bzl", "room")

# Programs that show what locks do: //tools:demo and //tools:time_lock.

room(
    name = "lock_time",
    srcs = ["lock_time.cc"],
    hdrs = ["lock_time.h"],
)

room(
    name = "demo_main",
    srcs = ["demo.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [
        "//engine/types",
        "//tools/base",
        "//tools/harness",
        "@nlohmann_json//:json",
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
        "@cli11//:cli11",
    ],
)
