# Of libzstd-dev.

cc_library(
    name = "zstd",
    linkopts = ["-lzstd"],
    visibility = ["//visibility:public"],
)
