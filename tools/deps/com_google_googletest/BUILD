load(":installed.bzl", "INSTALLED")

# Stand-ins for upstream's targets, over libgtest-dev and libgmock-dev.

cc_library(
    name = "gtest",
    linkopts = ["-l:" + name for name in INSTALLED if "_main" not in name] + ["-pthread"],
    visibility = ["//visibility:public"],
)

cc_library(
    name = "gtest_main",
    linkopts = ["-l:" + name for name in INSTALLED if "_main" in name],
    visibility = ["//visibility:public"],
    deps = [":gtest"],
)
