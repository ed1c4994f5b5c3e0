load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    exclude = [
        "life_cycle_test.cc",
        "wall_clock_test.cc",
    ],
    options = {
        "moves_test": {"size": "large", "shard_count": 4},
    },
    deps = [
        "//engine/types",
        "//io/api",
        "//io/discovery",
        "//io/local",
        "//io/os",
        "//io/secure",
        "//io/service",
        "//io/telemetry",
        "//tests/io/testing",
    ],
)

# These two replace functions of the C library, so each is a program of its own.
room_tests(
    name = "life_cycle",
    srcs = ["life_cycle_test.cc"],
    deps = [
        "//io/api",
        "//io/service",
        "//tests/io/testing",
    ],
)

room_tests(
    name = "wall_clock",
    srcs = ["wall_clock_test.cc"],
    deps = [
        "//io/api",
        "//tests/io/testing",
    ],
)

cc_test(
    name = "c_program_test",
    srcs = ["c_program_test.c"],
    deps = ["//io/api"],
)

exports_files(["c_program_test.c"])
