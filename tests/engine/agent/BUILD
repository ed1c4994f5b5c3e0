load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = [
        "custodian_fixture.h",
        "driven_custodian.h",
    ],
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/holder",
        "//engine/types",
    ],
)
