load(":installed.bzl", "INSTALLED")

# Stand-ins for upstream's targets, over libflatbuffers-dev and
# flatbuffers-compiler.

cc_library(
    name = "flatbuffers",
    linkopts = ["-l:" + name for name in INSTALLED],
    visibility = ["//visibility:public"],
)

cc_library(
    name = "runtime_cc",
    visibility = ["//visibility:public"],
    deps = [":flatbuffers"],
)
