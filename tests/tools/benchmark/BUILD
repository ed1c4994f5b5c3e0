load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    data = ["//tools/benchmark:load"],
    options = {"peers_test": {"data": ["//tests/tools/go:go_cache.tar"]}},
    deps = [
        "//tools/base",
        "//tools/benchmark",
        "//tools/harness",
    ],
)
