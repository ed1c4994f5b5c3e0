load(":for_debian.bzl", "for_debian")

# tools/bazel build -c opt //tools:deb

for_debian(
    name = "files",
    srcs = ["//tools/install:files"],
)

genrule(
    name = "deb",
    srcs = [
        "control",
        "postinst",
        "postrm",
        "prerm",
        "rules",
        ":files",
    ],
    outs = ["cachalot.deb"],
    cmd = "$(location build.sh) $@ $(SRCS)",
    tools = ["build.sh"],
    visibility = [
        "//tests/tools/install:__pkg__",
        "//tools:__pkg__",
    ],
)

exports_files(
    [
        "cachalot-crontab.service",
        "cachalot.service",
        "cachalot.toml",
    ],
    visibility = [
        "//tests/e2e:__pkg__",
        "//tests/readme:__pkg__",
        "//tools/install:__pkg__",
    ],
)
