load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = ["holder_fixture.h"],
    deps = [
        "//engine/agent",
        "//engine/holder",
        "//engine/types",
    ],
)
