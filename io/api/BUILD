load("//tools/build:room.bzl", "room")

room(
    name = "api",
    exclude = ["version.*"],
    deps = [
        ":version",
        "//engine/locks",
        "//engine/storage",
        "//engine/types",
        "//io/discovery",
        "//io/disk",
        "//io/driver",
        "//io/local",
        "//io/os",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "//io/thin",
        "@com_google_absl//absl/cleanup",
    ],
)

# Separate, so that the simulator can print the version without linking a member.
room(
    name = "version",
    srcs = ["version.cc"],
    hdrs = ["version.h"],
    deps = [
        "//engine/base",
        "//engine/wire",
    ],
)
