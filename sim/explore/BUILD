# Model checking of small worlds: see README.md.

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "choice",
    srcs = ["choice.cc"],
    hdrs = ["choice.h"],
    deps = ["@com_google_absl//absl/strings"],
)

cc_library(
    name = "machine",
    srcs = ["machine.cc"],
    hdrs = ["machine.h"],
    deps = [
        "//engine/types:action",
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:event",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/types:memory",
        "//engine/node:node",
        "//engine/types:options",
        "//engine/base:overloaded",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/consensus",
        "//engine/locks:lock_table",
        "//engine/wire:codec",
        "//engine/wire:message",
        "//sim/judge:checkers",
        "//sim/judge:complaint",
        "//sim/world:host",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "turn_cache",
    srcs = ["turn_cache.cc"],
    hdrs = ["turn_cache.h"],
    deps = [
        ":machine",
        "//engine/types:fingerprint",
        "//engine/types:instant",
        "@com_google_absl//absl/container:flat_hash_map",
    ],
)

cc_library(
    name = "judge_memory",
    srcs = ["judge_memory.cc"],
    hdrs = ["judge_memory.h"],
    deps = [
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//sim/judge:complaint",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "small_world",
    srcs = [
        "beginning.cc",
        "small_world.cc",
    ],
    hdrs = [
        "beginning.h",
        "small_world.h",
    ],
    deps = [
        ":choice",
        ":judge_memory",
        ":machine",
        ":turn_cache",
        "//engine/base:check",
        "//engine/types:event",
        "//engine/types:fingerprint",
        "//engine/types:ids",
        "//engine/types:instant",
        "//engine/node:node",
        "//engine/types:request",
        "//engine/types:saved_state",
        "//engine/client",
        "//engine/consensus",
        "//sim/judge:checkers",
        "//sim/judge:complaint",
        "//sim/world:clock",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:inlined_vector",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_library(
    name = "explorer",
    srcs = ["explorer.cc"],
    hdrs = ["explorer.h"],
    deps = [
        ":choice",
        ":small_world",
        ":turn_cache",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//sim/judge:complaint",
        "@com_google_absl//absl/container:flat_hash_set",
    ],
)

cc_library(
    name = "walker",
    srcs = ["walker.cc"],
    hdrs = ["walker.h"],
    deps = [
        ":choice",
        ":explorer",
        ":small_world",
        ":turn_cache",
        "//engine/base:check",
        "//engine/types:fingerprint",
        "//engine/base:random",
        "//sim/judge:complaint",
    ],
)

cc_library(
    name = "story",
    srcs = ["story.cc"],
    hdrs = ["story.h"],
    deps = [
        ":choice",
        ":machine",
        ":small_world",
        ":turn_cache",
        "//engine/types:action",
        "//engine/types:address",
        "//engine/types:event",
        "//engine/types:observer",
        "//sim/judge:complaint",
        "//sim/world:describe",
        "//sim/world:host",
        "//sim/world:instant",
        "//sim/world:trace",
        "@com_google_absl//absl/strings",
    ],
)
