load("//tests:stages.bzl", "SECOND_STAGE")
load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# Tests of the code's own form. They read the tree as it is on disk (see
# source_tree.h), so Bazel cannot know when to repeat them: each time.

room(
    name = "source_tree",
    srcs = ["source_tree.cc"],
    hdrs = ["source_tree.h"],
    data = ["//:WORKSPACE"],
    deps = ["//engine/base"],
)

room_tests(
    name = "tests",
    helpers = [
        "citations.cc",
        "citations.h",
        "include_rules.cc",
        "include_rules.h",
    ],
    options = {
        "citations_test": {"tags": ["external"]},
        "format_test": {"tags": SECOND_STAGE + ["external"]},
        "include_rules_test": {"tags": ["external"]},
        "layout_test": {"tags": ["external"]},
        "processes_test": {"tags": ["external"]},
    },
    deps = [":source_tree"],
)

sh_test(
    name = "import_cycles_test",
    size = "small",
    srcs = ["import_cycles_test.py"],
    data = [
        "//tools/node",
        "//tools/python",
    ],
)
