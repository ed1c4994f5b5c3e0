load(":installed.bzl", "INSTALLED")

# Of libevent-dev. From the archives if there are any, so that a program needs
# no package where it runs.

cc_library(
    name = "http",
    linkopts = ["-l:" + name for name in INSTALLED],
    visibility = ["//visibility:public"],
)
