# Tests of the code's own form. They read the tree as it is on disk (see
# source_tree.h), so Bazel cannot know when to repeat them: each time.

cc_library(
    name = "source_tree",
    testonly = True,
    srcs = ["source_tree.cc"],
    hdrs = ["source_tree.h"],
    data = ["//:WORKSPACE"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:check",
        "@com_google_absl//absl/strings",
    ],
)

cc_library(
    name = "include_rules",
    testonly = True,
    srcs = ["include_rules.cc"],
    hdrs = ["include_rules.h"],
    deps = [
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/types:span",
    ],
)

cc_library(
    name = "citations",
    testonly = True,
    srcs = ["citations.cc"],
    hdrs = ["citations.h"],
    deps = [
        ":source_tree",
        "@com_google_absl//absl/strings",
    ],
)

cc_test(
    name = "citations_test",
    size = "small",
    srcs = ["citations_test.cc"],
    tags = ["external"],
    deps = [
        ":citations",
        ":source_tree",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "include_rules_test",
    size = "small",
    srcs = ["include_rules_test.cc"],
    tags = ["external"],
    deps = [
        ":include_rules",
        ":source_tree",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "layout_test",
    size = "small",
    srcs = ["layout_test.cc"],
    tags = ["external"],
    deps = [
        ":source_tree",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "format_test",
    size = "small",
    srcs = ["format_test.cc"],
    tags = ["external"],
    deps = [
        ":source_tree",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)
