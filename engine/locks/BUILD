load("@com_github_google_flatbuffers//:build_defs.bzl", "flatbuffer_cc_library")
load("//tools/build:room.bzl", "room")

flatbuffer_cc_library(
    name = "lock_table_fbs",
    visibility = ["//tests/engine/locks:__pkg__"],
    srcs = ["lock_table.fbs"],
)

# Depends on neither //engine/types nor //engine/base:random, so that the table
# stays a function of the log.
room(
    name = "locks",
    deps = [
        ":lock_table_fbs",
        "//engine/base",
        "//engine/types:replicated",
        "@com_github_google_flatbuffers//:runtime_cc",
    ],
)
