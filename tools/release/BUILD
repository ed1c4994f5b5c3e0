load("//tools/install:program.bzl", "program")

# tools/bazel run -c opt //tools:release -- DIR

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__pkg__",
])

# For the archive and the image: it needs no library but the C library.
program(
    name = "cachalot",
    archives = [
        "ssl",
        "crypto",
        "xxhash",
        "z",  # for the OpenSSL of Debian 13
        "zstd",
    ],
)

sh_binary(
    name = "release",
    srcs = ["release.sh"],
    args = select({
        "//tools/build:opt": ["--optimized"],
        "//conditions:default": [],
    }),
    data = [
        "image.sh",
        "image_config.json",
        ":cachalot",
        "//tools:deb",
        "//tools/install:NOTICES",
        "//tools/install:cachalot.1",
        "//tools/install:cachalot.bash",
        "//tools/install:manual",
        "//tools/install:notices.sh",
        "//tools/java",
        "//tools/node",
        "//tools/python",
        "//tools/python:pyproject.toml",
    ],
)

exports_files([
    "image.sh",
    "image_config.json",
])
