load("//tools/build:room_tests.bzl", "room_tests")

sh_test(
    name = "install_test",
    size = "medium",
    srcs = ["install_test.sh"],
    data = [
        "outside.cc",
        "outside_cmake.txt",
        "outside_simulation.cc",
        "//tests/io/api:c_program_test.c",
        "//tools/install",
    ],
    tags = ["uninstrumented"],
)

# A program in another workspace, as far as it can be compiled in seconds.
sh_test(
    name = "outside_bazel_test",
    size = "medium",
    srcs = ["outside_bazel_test.sh"],
    args = ["compile"],
    data = [
        "outside.cc",
        "//:WORKSPACE",
        "//tools:wrapper",
    ],
    tags = [
        "external",
        "local",
    ],
)

# It and the whole library, compiled once more: some minutes.
[sh_test(
    name = "outside_bazel_%s_test" % how,
    size = "large",
    srcs = ["outside_bazel_test.sh"],
    args = [how],
    data = [
        "outside.cc",
        "//:WORKSPACE",
        "//tools:wrapper",
    ],
    tags = [
        "external",
        "local",
        "manual",
    ],
) for how in [
    "conda",
    "run",
]]

sh_test(
    name = "deb_test",
    srcs = ["deb_test.sh"],
    data = ["//tests/runner:needs"] + select({
        "//tools/build:not_debian": [],
        "//conditions:default": ["//tools:deb"],
    }),
    tags = [
        "local",
        "uninstrumented",
    ],
)

sh_test(
    name = "lintian_test",
    srcs = ["lintian_test.sh"],
    data = ["//tools:deb"],
    tags = ["manual"],
)

# The services of compose.yaml, without a container engine.
sh_test(
    name = "compose_test",
    srcs = ["compose_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tools:cachalot",
        "//tools/install:compose.yaml",
        "//tools/release:image.sh",
        "//tools/release:image_config.json",
    ],
)

room_tests(
    name = "tests",
    deps = [
        "//tools/install:command_page",
        "@cli11//:cli11",
    ],
)
