load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")
load("//tools/build:room.bzl", "room")

flatbuffer_cc_library(
    name = "wire_fbs",
    srcs = ["wire.fbs"],
    flatc_args = [
        "--gen-mutable",
        "--scoped-enums",
    ],
    visibility = [
        "//sim/world:__pkg__",
        "//tests/engine/wire:__pkg__",
    ],
)

room(
    name = "wire",
    deps = [
        ":wire_fbs",
        "//engine/base",
        "//engine/types",
        "@com_github_google_flatbuffers//:runtime_cc",
    ],
)
