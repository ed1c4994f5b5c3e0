# Of libutf8proc-dev.

cc_library(
    name = "utf8proc",
    linkopts = ["-lutf8proc"],
    visibility = ["//visibility:public"],
)
