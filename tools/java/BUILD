# The Java client. Bazel only hands its files to build.sh, because java_library needs the network.
filegroup(
    name = "java",
    srcs = glob(["src/**/*.java"]) + [
        "build.sh",
        "checkstyle.xml",
        "pom.xml",
    ],
    visibility = [
        "//tests:__subpackages__",
        "//tools/dev/benchmark:__pkg__",
        "//tools/release:__pkg__",
    ],
)
