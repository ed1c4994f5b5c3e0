load("//tools/build:room.bzl", "room")

room(
    name = "base",
    exclude = ["flags.*"],
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/api:version",
        "//io/os",
        "//io/telemetry",
        "@nlohmann_json//:json",
    ],
)

# Separate, because CLI11 takes long to compile and the demo has no flags.
room(
    name = "flags",
    srcs = ["flags.cc"],
    hdrs = ["flags.h"],
    deps = [
        ":base",
        "//engine/base",
        "//io/os",
        "@cli11//:cli11",
    ],
)
