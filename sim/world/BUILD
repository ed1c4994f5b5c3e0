load("//tools/build:room.bzl", "room")

room(
    name = "world",
    exclude = [
        "describe.*",
        "host.*",
        "instant.h",
        "trace.*",
    ],
    deps = [
        ":describe",
        "//engine/base",
        "//engine/base:random",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//engine/wire:wire_fbs",
        "@com_github_google_flatbuffers//:runtime_cc",
    ],
)

# Events and actions as text: all that `cachalot replay` needs from this folder.
room(
    name = "describe",
    srcs = [
        "describe.cc",
        "host.cc",
        "trace.cc",
    ],
    hdrs = [
        "describe.h",
        "host.h",
        "instant.h",
        "trace.h",
    ],
    deps = [
        "//engine/base",
        "//engine/types",
        "//engine/wire",
    ],
)
