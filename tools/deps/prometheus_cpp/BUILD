# Of prometheus-cpp-dev, which has no archives.

cc_library(
    name = "core",
    linkopts = ["-lprometheus-cpp-core"],
    visibility = ["//visibility:public"],
)
