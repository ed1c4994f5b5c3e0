load("//tools/build:room.bzl", "room")
load(":archive.bzl", "archive")
load(":program.bzl", "program")

# What is installed, and the program that does it:
#
#   tools/bazel run -c opt //tools:install -- --prefix=/usr/local

archive(
    name = "archive",
    archive_name = "libcachalot.a",
    library = "//:cachalot",
)

archive(
    name = "simulation_archive",
    archive_name = "libcachalot-simulation.a",
    beside = "//:cachalot",
    library = "//:simulation",
)

cc_import(
    name = "whole_archive",
    alwayslink = True,
    static_library = ":archive",
)

genrule(
    name = "exports",
    srcs = [
        "//engine/base:version.h",
        "//io/include:headers",
    ],
    outs = ["exports.lds"],
    cmd = "$(location exports.sh) $(SRCS) > $@",
    tools = ["exports.sh"],
)

# Linked with the shared libraries of Abseil, like the program that uses it:
# there must be one Abseil in a process.
cc_binary(
    name = "libcachalot.so",
    linkopts = [
        "-Wl,-soname,libcachalot.so.0",
        # For the libstdc++ of the Debian package.
        "-Wl,--enable-new-dtags,-rpath,$$ORIGIN/cachalot",
        # gold would also export the instances of templates that libstdc++ has.
        "-fuse-ld=bfd",
        "-Wl,--version-script=$(location :exports.lds)",
        "-Wl,--as-needed",
        "-lcrypto",
        "-lssl",
        "-lutf8proc",
        "-lxxhash",
        "-lzstd",
        "-pthread",
    ],
    linkshared = True,
    visibility = ["//tests/tools/python:__pkg__"],
    deps = [
        ":exports.lds",
        ":whole_archive",
        "@com_google_absl//:shared",
    ],
)

program(name = "cachalot")

room(
    name = "command_page",
    srcs = ["command_page.cc"],
    hdrs = ["command_page.h"],
    visibility = [
        "//tests/tools/install:__pkg__",
        "//tools:__subpackages__",
    ],
    deps = ["@cli11//:cli11"],
)

genrule(
    name = "notices",
    srcs = [
        "built_using.txt",
        "notices.txt",
    ],
    outs = ["NOTICES"],
    cmd = """
        cat $(location notices.txt) > $@
        CC=$(CC) $(location notices.sh) $$(cat $(location built_using.txt)) libssl-dev \\
          libxxhash-dev libzstd-dev zlib1g-dev gcc >> $@
    """,
    toolchains = ["@bazel_tools//tools/cpp:current_cc_toolchain"],
    tools = ["notices.sh"],
    visibility = ["//tools/release:__pkg__"],
)

# The version, in the files that tell others.
[
    genrule(
        name = name + "_file",
        srcs = [
            name + ".in",
            "//engine/base:version.h",
        ],
        outs = [name],
        cmd = "version=$$(sed -n 's/.*kVersion\\[\\] = \"\\(.*\\)\";/\\1/p' $(location //engine/base:version.h)) && " +
              "test -n \"$$version\" && " +
              "sed \"s/@VERSION@/$$version/g\" $(location %s.in) > $@" % name,
    )
    for name in [
        "cachalot-shared.pc",
        "cachalot-simulation.pc",
        "cachalot.pc",
        "cachalotConfig.cmake",
        "cachalotConfigVersion.cmake",
    ]
]

# The programs, and what their own definitions of their command lines say.
[
    genrule(
        name = name + "_files",
        srcs = [binary],
        outs = [
            "bin/" + name,
            name + ".1",
            name + ".bash",
        ],
        cmd = """
            cp $< $(location bin/{program})
            $< --man-page > $(location {program}.1)
            $< --bash-completion > $(location {program}.bash)
        """.format(program = name),
        visibility = ["//tools/release:__pkg__"],
    )
    for name, binary in [
        ("cachalot", ":cachalot"),
        ("simulate", "//tools:simulate"),
    ]
]

filegroup(
    name = "manual",
    srcs = [
        "compose.yaml",
        "kubernetes.yaml",
        "manual.sh",
        "//tools/agent/http:openapi.yaml",
        "//tools/agent/monitor:alerts.yaml",
        "//tools/agent/monitor:dashboard.json",
        "//tools/docs",
        "//tools/docs:pictures",
        "//tools/install/debian:cachalot-crontab.service",
        "//tools/install/debian:cachalot.service",
        "//tools/install/debian:cachalot.toml",
    ],
    visibility = ["//tools/release:__pkg__"],
)

filegroup(
    name = "files",
    srcs = [
        "built_using.txt",
        "install.sh",
        "notices.sh",
        "notices.txt",
        ":NOTICES",
        ":archive",
        ":cachalot-shared.pc",
        ":cachalot-simulation.pc",
        ":cachalot.pc",
        ":cachalotConfig.cmake",
        ":cachalotConfigVersion.cmake",
        ":cachalot_files",
        ":libcachalot.so",
        ":manual",
        ":simulation_archive",
        "//io/include:headers",
        "//tools/python",
        "//tools/simulation:header",
    ],
    visibility = ["//tools/install/debian:__pkg__"],
)

sh_binary(
    name = "install",
    srcs = ["install.sh"],
    data = [
        ":files",
        ":simulate_files",
    ],
    visibility = [
        "//tests/released:__subpackages__",
        "//tests/tools/install:__pkg__",
        "//tools:__pkg__",
    ],
)

exports_files(
    ["compose.yaml"],
    visibility = [
        "//tests/e2e:__pkg__",
        "//tests/tools/install:__pkg__",
    ],
)

exports_files(
    ["notices.sh"],
    visibility = ["//tools/release:__pkg__"],
)

exports_files(
    ["kubernetes.yaml"],
    visibility = ["//tests/e2e:__pkg__"],
)
