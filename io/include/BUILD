load(":headers.bzl", "ENGINE_HEADERS", "IO_HEADERS")
load(":public_headers.bzl", "public_headers")

# What embedders may include, as <cachalot/coordinator.h>: the API and the words
# that it needs, no sockets, nothing of how it works. They are copies of headers
# in io/ and engine/ with a prefix in their paths, includes and guards, so that
# nothing collides with an io/ or engine/ of the embedder's. A file is to
# include one of these or our own name for it, not both.

public_headers(
    name = "headers",
    srcs = IO_HEADERS + ENGINE_HEADERS,
    visibility = [
        "//tests/io/include:__pkg__",
        "//tools/install:__pkg__",
    ],
)

# The library, as //:cachalot.
cc_library(
    name = "cachalot",
    hdrs = [":headers"],
    includes = ["."],
    visibility = ["//:__pkg__"],
    deps = [
        "//io/api:await",
        "//io/recipes:barrier",
        "//io/api:cachalot",
        "//io/api:coordinator",
        "//io/recipes:cron",
        "//io/recipes:election",
        "//io/api:embedded_coordinator",
        "//io/recipes:fence_guard",
        "//io/api:version",
        "//io/recipes:work_queue",
        "@com_google_absl//absl/base:core_headers",
        "@com_google_absl//absl/container:btree",
        "@com_google_absl//absl/container:inlined_vector",
        "@com_google_absl//absl/functional:any_invocable",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/numeric:int128",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_absl//absl/types:span",
    ],
)
