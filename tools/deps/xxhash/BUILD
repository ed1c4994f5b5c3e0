# Of libxxhash-dev.

cc_library(
    name = "xxhash",
    linkopts = ["-lxxhash"],
    visibility = ["//visibility:public"],
)
