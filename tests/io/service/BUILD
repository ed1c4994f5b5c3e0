load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = ["fake_driver.h"],
    deps = [
        "//engine/storage",
        "//engine/types",
        "//io/api",
        "//io/driver",
        "//io/os",
        "//io/service",
        "//tests/io/testing",
    ],
)
