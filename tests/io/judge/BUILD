load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# The lock service, its handles and the local server in virtual time, judged:
# io_judge_test.cc says how to run it.

# Optimized, as //engine and //sim are: it runs hundreds of seeds.
room(
    name = "judge",
    copts = ["-O1"],
    deps = [
        "//engine/base",
        "//engine/locks",
        "//engine/node",
        "//engine/types",
        "//io/api",
        "//io/driver",
        "//io/local",
        "//io/net",
        "//io/os",
        "//io/service",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
        "//tools/simulation:driver",
    ],
)

room_tests(
    name = "tests",
    main = None,
    data = ["seeds.txt"],
    deps = [":judge"],
)
