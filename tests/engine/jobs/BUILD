load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    helpers = [
        "job_rig.cc",
        "job_rig.h",
        "port_fixture.h",
    ],
    deps = [
        "//engine/base",
        "//engine/jobs",
        "//engine/types",
    ],
)
