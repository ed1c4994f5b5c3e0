load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = [
        "durable_cluster_test.h",
        "part_fixture.cc",
        "part_test.h",
        "scripted_node_test.h",
    ],
    deps = [
        "//engine/base:random",
        "//engine/birth",
        "//engine/consensus",
        "//engine/core",
        "//engine/jobs",
        "//engine/lifecycle",
        "//engine/locks",
        "//engine/membership",
        "//engine/node",
        "//engine/record:fingerprint",
        "//engine/requests",
        "//engine/types",
        "//engine/wire",
        "//tests/engine/testing",
        "//tests/engine/wire:testing",
        "//tests/fuzz:testing",
    ],
)
