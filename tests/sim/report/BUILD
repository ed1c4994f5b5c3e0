load("//tests:stages.bzl", "SECOND_STAGE")
load("//tools/build:room.bzl", "ABSEIL")
load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    deps = [
        "//engine/types",
        "//sim/report",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/report/page",
        "//sim/run",
        "//sim/world",
        "//sim/world:describe",
        "@nlohmann_json//:json",
    ],
)

cc_binary(
    name = "write_runs",
    testonly = True,
    srcs = ["write_runs.cc"],
    deps = ABSEIL + [
        "//engine/base",
        "//engine/types",
        "//sim/faults",
        "//sim/report",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/report/page",
        "//sim/run",
        "//sim/world",
        "//sim/world:describe",
    ],
)

# Runs in headless Chromium.
sh_test(
    name = "page_test",
    size = "large",
    srcs = ["page_test.sh"],
    data = [
        "browser.py",
        "page_test.py",
        ":write_runs",
        "//tools:simulate",
    ],
    tags = SECOND_STAGE,
)

exports_files(
    ["browser.py"],
    visibility = ["//tests:__subpackages__"],
)
