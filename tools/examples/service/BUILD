load("//tools/build:room.bzl", "room")

# One service in five languages, and the store that it writes to. See README.md.
filegroup(
    name = "sources",
    srcs = glob([
        "*.cc",
        "*.go",
        "*.java",
        "*.mjs",
        "*.py",
    ]),
    visibility = ["//tests:__subpackages__"],
)

# Debian's cpp-httplib, with the flags of its pkg-config file. Only the second stage installs it.
cc_library(
    name = "httplib",
    defines = [
        "CPPHTTPLIB_BROTLI_SUPPORT",
        "CPPHTTPLIB_OPENSSL_SUPPORT",
        "CPPHTTPLIB_ZLIB_SUPPORT",
    ],
    linkopts = ["-lcpp-httplib"],
    tags = ["manual"],
    visibility = ["//tests/services:__subpackages__"],
)

room(
    name = "service_main",
    srcs = ["service.cc"],
    hdrs = [],
    tags = ["manual"],
    deps = [
        ":httplib",
        "//:cachalot",
    ],
    alwayslink = True,
)

cc_binary(
    name = "service_cc",
    tags = ["manual"],
    visibility = ["//tests:__subpackages__"],
    deps = [":service_main"],
)
