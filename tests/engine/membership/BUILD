load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = [
        "lone_member.h",
        "membership_network.cc",
        "membership_network.h",
    ],
    deps = [
        "//engine/base:random",
        "//engine/membership",
        "//engine/record:fingerprint",
        "//engine/types",
        "//engine/wire",
        "//sim/world",
        "//sim/world:describe",
        "//tests/engine/testing",
    ],
)
