load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# These see only the public headers, as a user's tests do.

genrule(
    name = "deposit_source",
    srcs = ["//tools/docs:simulation.md"],
    outs = ["deposit.inc"],
    # The directive makes its tests those of the file that includes it.
    cmd = """
      { echo '#line 1 "tests/tools/simulation/manual_test.cc"'
        sed -n '/^.. deposit_test.cc$$/,/^```$$/p' $< | sed '$$d'; } > $@
    """,
)

# The functions of the manual's service that take locks.
genrule(
    name = "service_source",
    srcs = ["//tools/docs:guide-cpp.md"],
    outs = ["service.inc"],
    cmd = "sed -n '/^.. Returns the HTTP status/,/^void ExitUnlessOk/p' $< | sed '$$d' > $@",
)

room(
    name = "mistakes",
    srcs = ["mistakes.cc"],
    hdrs = ["mistakes.h"],
    deps = [
        "//:cachalot",
        "//:simulation",
    ],
)

room_tests(
    name = "tests",
    data = ["//tools/docs:simulation.md"],
    helpers = [
        "deposit.inc",
        "helpers.h",
        "service.inc",
    ],
    deps = [
        ":mistakes",
        "//:cachalot",
        "//:simulation",
        "@com_google_absl//absl/cleanup",
        "@rapidcheck",
    ],
)

room(
    name = "bench_body",
    srcs = ["bench.cc"],
    hdrs = [],
    alwayslink = True,
    deps = [
        ":mistakes",
        "//:simulation",
        "@com_google_benchmark//:benchmark",
    ],
)

# Separate from //tests/bench, which includes our own headers.
cc_binary(
    name = "bench",
    testonly = True,
    deps = [
        ":bench_body",
        "@com_google_benchmark//:benchmark_main",
    ],
)
