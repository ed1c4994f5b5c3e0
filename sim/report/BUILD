# Shows a run: see README.md.

package(default_visibility = [
    "//sim/report:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# A run as plain data; page/ and perfetto show it.
cc_library(
    name = "record",
    srcs = ["record.cc"],
    hdrs = ["record.h"],
    deps = [
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/client",
        "//engine/consensus",
        "//engine/locks:lock_table",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/world:describe",
        "//sim/world:host",
        "//sim/world:instant",
        "//sim/world:trace",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

# The summary of a run.
cc_library(
    name = "heading",
    srcs = ["heading.cc"],
    hdrs = ["heading.h"],
    deps = [
        ":record",
        "//sim/run:plan",
        "//sim/run:runner",
        "//sim/world:host",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:str_format",
        "@com_google_absl//absl/time",
    ],
)

# Writes a run for the viewers of Perfetto and Chrome.
cc_library(
    name = "perfetto",
    srcs = ["perfetto.cc"],
    hdrs = ["perfetto.h"],
    deps = [
        ":record",
        "//engine/types:ids",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/strings",
        "@nlohmann_json//:json",
    ],
)

cc_library(
    name = "recorder",
    srcs = ["recorder.cc"],
    hdrs = ["recorder.h"],
    deps = [
        ":record",
        "//sim/world:clock",
        "//sim/world:network",
        "//sim/world:world",
        "@com_google_absl//absl/strings",
    ],
)
