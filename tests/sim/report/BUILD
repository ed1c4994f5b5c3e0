cc_binary(
    name = "write_runs",
    testonly = True,
    srcs = ["write_runs.cc"],
    deps = [
        "//engine/base:check",
        "//engine/types:request",
        "//sim/report:heading",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/report/page",
        "//sim/run:nemesis",
        "//sim/run:plan",
        "//sim/run:runner",
        "//sim/world",
        "//sim/world:choices",
        "//sim/world:clock",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
)

cc_test(
    name = "record_test",
    srcs = ["record_test.cc"],
    deps = [
        "//engine/types:event",
        "//engine/types:request",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/run:runner",
        "//sim/world",
        "//sim/world:chance",
        "//sim/world:choices",
        "//sim/world:host",
        "//sim/world:instant",
        "//sim/world:network",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)

cc_test(
    name = "perfetto_test",
    srcs = ["perfetto_test.cc"],
    deps = [
        "//engine/types:ids",
        "//sim/report:perfetto",
        "//sim/report:record",
        "//sim/report:recorder",
        "//sim/run:plan",
        "//sim/run:runner",
        "//sim/world:choices",
        "//sim/world:host",
        "//sim/world:instant",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
        "@nlohmann_json//:json",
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
)

exports_files(
    ["browser.py"],
    visibility = ["//tests/e2e:__pkg__"],
)
