# tools/bazel build -c opt //tools:deb

genrule(
    name = "deb",
    srcs = [
        "control",
        "postinst",
        "postrm",
        "prerm",
        "rules",
        "//tools/install:files",
    ],
    outs = ["cachalot.deb"],
    cmd = "CC=$(CC) $(location build.sh) $@ $(SRCS)",
    toolchains = ["@bazel_tools//tools/cpp:current_cc_toolchain"],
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
