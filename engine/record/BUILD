# A node and its steps as bytes, for a replay: see README.md.

package(default_visibility = [
    "//io:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

genrule(
    name = "field_access",
    outs = ["field_access.h"],
    cmd = "$(location field_access.sh) > $@",
    tools = ["field_access.sh"],
)

cc_library(
    name = "values",
    hdrs = [
        "field_access.h",
        "fields.h",
        "values.h",
    ],
    deps = [
        "//engine/types:observer",
        "//engine/wire:outbox",
        "//engine/base:sharded_map",
        "//engine/storage:bytes",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/strings:cord",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "checkpoint",
    srcs = ["checkpoint.cc"],
    hdrs = ["checkpoint.h"],
    deps = [
        ":values",
        "//engine/node:node",
        "//engine/types:observer",
        "//engine/storage:bytes",
        "//engine/base:checksum",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "steps",
    srcs = ["steps.cc"],
    hdrs = ["steps.h"],
    deps = [
        ":values",
        "//engine/types:action",
        "//engine/types:event",
        "//engine/types:instant",
        "//engine/storage:bytes",
        "//engine/base:checksum",
    ],
)
