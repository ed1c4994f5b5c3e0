package(default_visibility = [
    "//tests:__subpackages__",
])

cc_test(
    name = "conformance_test",
    size = "medium",
    srcs = ["conformance_test.cc"],
    deps = [
        "//engine/base:check",
        "//engine/base:random",
        "//io/driver:driver",
        "//io/os:wait_deadline",
        "//sim/world:world",
        "//tests/io/secure:test_authority",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@com_google_googletest//:gtest_main",
    ],
)
