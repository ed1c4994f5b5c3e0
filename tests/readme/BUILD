# The README's program, compiled as it stands there but for its address: the
# test must not fight others for a port.
genrule(
    name = "quick_start_source",
    srcs = ["//:README.md"],
    outs = ["quick_start.cc"],
    cmd = """
      { echo '#include "tests/readme/quick_start.h"';
        sed -n '/^```cpp$$/,/^```$$/p' $< | sed -n '2,/^```$$/p' | sed '$$d' |
          sed 's/int main()/int QuickStart()/; s/"localhost:7946"/OwnAddress()/'; } > $@
    """,
)

cc_test(
    name = "quick_start_test",
    size = "small",
    srcs = [
        "quick_start.cc",
        "quick_start.h",
        "quick_start_test.cc",
    ],
    deps = [
        "//:cachalot",
        "//engine/types:address",
        "//io/os:socket",
        "@com_google_absl//absl/status:statusor",
        "@com_google_googletest//:gtest_main",
    ],
)

# The lines of io/README.md that set a log.
genrule(
    name = "log_example_source",
    srcs = ["//io:README.md"],
    outs = ["log_example.inc"],
    cmd = "sed -n '/^```cpp$$/,/^```$$/p' $< | sed '1d;$$d' > $@",
)

cc_test(
    name = "log_example_test",
    size = "small",
    srcs = [
        "log_example.inc",
        "log_example_test.cc",
    ],
    deps = [
        "//io/api:coordinator",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

# The same of the programs in io/locks.md, which have functions and no main().
[
    genrule(
        name = "%s_source" % program,
        srcs = ["//io:locks.md"],
        outs = ["%s.cc" % program],
        cmd = """
      { echo '#include "tests/readme/keeping.h"';
        awk '/^```cpp$$/ { getline; if (/^\\/\\/ %s.cc$$/) found = 1 }
             found && /^```$$/ { exit }
             found' $<; } > $@
    """ % program,
    )
    for program in [
        "awaiting",
        "keeping",
        "upgrade",
        "watching",
    ]
]

cc_test(
    name = "keeping_test",
    size = "small",
    srcs = [
        "awaiting.cc",
        "keeping.cc",
        "keeping.h",
        "keeping_test.cc",
        "upgrade.cc",
        "watching.cc",
    ],
    deps = [
        "//:cachalot",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/synchronization",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

# The pages for users, against what they describe ------------------------------

cc_test(
    name = "configuration_page_test",
    size = "small",
    srcs = ["configuration_page_test.cc"],
    tags = ["external"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//engine/types:options",
        "//tests/purity:source_tree",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "page_test",
    srcs = ["page_test.cc"],
    data = [
        "//tools:cookbook.md",
        "//tools:fencing.md",
    ],
    deps = [
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "troubleshooting_page_test",
    size = "small",
    srcs = ["troubleshooting_page_test.cc"],
    tags = ["external"],
    deps = [
        "//io/telemetry:log_event",
        "//tests/purity:source_tree",
        "@com_google_absl//absl/strings",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "links_test",
    size = "small",
    srcs = ["links_test.cc"],
    tags = ["external"],
    deps = [
        "//tests/purity:source_tree",
        "//tools/base:child_process",
        "//tools/harness:agent_cluster",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "sizing_page_test",
    size = "small",
    srcs = ["sizing_page_test.cc"],
    tags = ["external"],
    deps = [
        "//engine/types:limits",
        "//io/service:caller_limits",
        "//tests/purity:source_tree",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

[
    genrule(
        name = "%s_source" % program,
        srcs = ["//tools:fencing.md"],
        outs = ["%s.cc" % program],
        cmd = """
      { echo '#include "tests/readme/fencing.h"';
        awk '/^```cpp$$/ { getline; if (/^\\/\\/ %s.cc$$/) found = 1 }
             found && /^```$$/ { exit }
             found' $<; } > $@
    """ % program,
    )
    for program in [
        "fencing",
        "files",
    ]
]

cc_test(
    name = "fencing_test",
    size = "small",
    srcs = [
        "fencing.cc",
        "fencing.h",
        "fencing_test.cc",
        "files.cc",
    ],
    deps = [
        "//:cachalot",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
