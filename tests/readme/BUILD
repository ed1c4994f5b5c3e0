load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# The README's program, compiled as it stands there but for its address and its
# directory: the test must not fight others for them.
genrule(
    name = "quick_start_source",
    srcs = ["//:README.md"],
    outs = ["quick_start.cc"],
    cmd = """
      { echo '#include "tests/readme/quick_start.h"';
        sed -n '/^```cpp$$/,/^```$$/p' $< | sed -n '2,/^```$$/p' | sed '$$d' |
          sed 's/int main()/int QuickStart()/; s/"localhost:7946"/OwnAddress()/; s/"r1-data"/OwnDirectory()/'; } > $@
    """,
)

# The lines of io/README.md that set a log.
genrule(
    name = "log_example_source",
    srcs = ["//io:README.md"],
    outs = ["log_example.inc"],
    cmd = "sed -n '/^```cpp$$/,/^```$$/p' $< | sed '1d;$$d' > $@",
)

# The same of the examples in the manual, which have functions and no main().
[
    genrule(
        name = "%s_source" % program,
        srcs = ["//tools/docs:%s.md" % page],
        outs = ["%s.cc" % program],
        cmd = """
      { echo '#include "tests/readme/%s.h"';
        awk '/^```cpp$$/ { getline; if (/^\\/\\/ %s.cc$$/) found = 1 }
             found && /^```$$/ { exit }
             found' $<; } > $@
    """ % (header, program),
    )
    for page, header, program in [
        ("cpp", "keeping", "awaiting"),
        ("cpp", "keeping", "by_key"),
        ("cpp", "keeping", "keeping"),
        ("cpp", "keeping", "upgrade"),
        ("cpp", "keeping", "watching"),
        ("fencing", "fencing", "files"),
        ("guide-cpp", "fencing", "fencing"),
        ("guide-cpp", "keeping", "backup"),
        ("guide-cpp", "keeping", "leading"),
    ]
]

genrule(
    name = "loss_source",
    srcs = ["//tools/docs:guide-cpp.md"],
    outs = ["loss.inc"],
    # The directive makes its test one of the file that includes it.
    cmd = """
      { echo '#line 1 "tests/readme/keeping_test.cc"'
        sed -n '/^.. loss_test.cc$$/,/^```$$/p' $< | sed '$$d'; } > $@
    """,
)

# These see only the public headers.
room_tests(
    name = "examples",
    srcs = [
        "fencing_test.cc",
        "keeping_test.cc",
    ],
    helpers = [
        "awaiting.cc",
        "backup.cc",
        "by_key.cc",
        "fencing.cc",
        "fencing.h",
        "files.cc",
        "keeping.cc",
        "keeping.h",
        "leading.cc",
        "loss.inc",
        "upgrade.cc",
        "watching.cc",
    ],
    deps = ["//:cachalot"],
)

room_tests(
    name = "quick_start",
    srcs = ["quick_start_test.cc"],
    helpers = ["quick_start.h"],
    deps = [
        ":quick_start_program",
        "//engine/types",
        "//io/os",
    ],
)

# Separate, because a file includes the public headers or ours, not both.
room(
    name = "quick_start_program",
    srcs = ["quick_start.cc"],
    hdrs = ["quick_start.h"],
    deps = ["//:cachalot"],
)

# The pages for users, against what they describe.
room_tests(
    name = "tests",
    exclude = [
        "fencing_test.cc",
        "keeping_test.cc",
        "quick_start_test.cc",
    ],
    helpers = ["log_example.inc"],
    data = [
        "//tools/docs:guide.md",
        "//tools/docs:guide-jobs.md",
        "//tools/docs:shell.md",
    ],
    options = {
        "configuration_page_test": {"tags": ["external"]},
        "links_test": {"tags": ["external"]},
        "sizing_page_test": {"tags": ["external"]},
        "troubleshooting_page_test": {"tags": ["external"]},
    },
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/service",
        "//io/telemetry",
        "//tests/purity:source_tree",
        "//tools/base",
        "//tools/dev/harness",
        "@com_google_absl//absl/cleanup",
    ],
)

# The command blocks that page_test does not run, on machines made of namespaces.
sh_test(
    name = "commands_test",
    srcs = ["commands_test.sh"],
    data = [
        "blocks.py",
        "commands_test.py",
        "machines.py",
        "stand_in.sh",
        "//:README.md",
        "//tests/runner:needs",
        "//tools:ARCHITECTURE.md",
        "//tools:BUILD",
        "//tools:install",
        "//tools/dev/benchmark:README.md",
        "//tools/docs",
        "//tools/install/debian:cachalot-crontab.service",
        "//tools/install/debian:cachalot.service",
        "//tools/install/debian:cachalot.toml",
        "//tools/python",
        "//tools/python:pyproject.toml",
    ],
    tags = ["uninstrumented"],
)
