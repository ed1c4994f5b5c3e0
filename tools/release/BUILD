load("//tools/build:room.bzl", "room")
load("//tools/install/debian:for_debian.bzl", "for_debian")

# tools/bazel run -c opt //tools:release -- DIR

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__pkg__",
])

room(
    name = "old_glibc",
    alwayslink = True,
)

# //tools:cachalot with all libraries but the C library linked in. The archives
# come first, so the shared libraries that follow are not needed.
cc_binary(
    name = "cachalot",
    linkopts = ["-l:lib%s.a" % name for name in [
        "ssl",
        "crypto",
        "utf8proc",
        "xxhash",
        "z",  # for the OpenSSL of Debian 13
        "zstd",
    ]] + [
        "-Wl,--whole-archive,-l:libstdc++.a,--no-whole-archive",
        "-static-libgcc",
        "-Wl,--as-needed,--gc-sections",
    ],
    deps = [
        # Do not sort.
        "//tools/cli:cachalot_main",
        ":old_glibc",
    ],
)

for_debian(
    name = "program",
    srcs = [":cachalot"],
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
        ":program",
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
