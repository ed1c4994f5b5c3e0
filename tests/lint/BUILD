load("//tests:stages.bzl", "SECOND_STAGE")
load(":tidy.bzl", "grouped_tidy_tests")

exports_files(["tidy.py"])

grouped_tidy_tests()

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
