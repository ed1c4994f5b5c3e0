load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    data = ["//tools/dev/benchmark:load"],
    options = {"peers_test": {"data": ["//tests/tools/go:go_cache.tar"]}},
    deps = [
        "//tools/base",
        "//tools/dev/benchmark",
        "//tools/dev/harness",
    ],
)
