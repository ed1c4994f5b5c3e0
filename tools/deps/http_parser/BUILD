# Of libhttp-parser-dev. From the archive, so that a program needs no package
# where it runs.

cc_library(
    name = "http_parser",
    linkopts = ["-l:libhttp_parser.a"],
    visibility = ["//visibility:public"],
)
