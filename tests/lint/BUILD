load("//tests:stages.bzl", "SECOND_STAGE")

exports_files(["tidy.py"])

# It reads the tree as it is on disk, so Bazel repeats it each time.
sh_test(
    name = "lint_test",
    srcs = ["lint_test.sh"],
    data = [
        "lint_test.py",
        "tidy.py",
        "//:.clang-tidy",
        "//:WORKSPACE",
        "//tools/build:join_sources.sh",
    ],
    tags = SECOND_STAGE + ["external"],
)
