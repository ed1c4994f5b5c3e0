load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = [
        "lone_client.cc",
        "lone_client.h",
    ],
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/client",
        "//engine/types",
        "//engine/wire",
    ],
)
