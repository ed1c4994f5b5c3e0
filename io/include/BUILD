load("//tools/build:room.bzl", "ABSEIL")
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
    deps = ABSEIL + [
        "//io/api",
        "//io/api:version",
        "//io/recipes",
    ],
)
