load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# Scripted runs with their traces: see README.md.

room(
    name = "testing",
    deps = [
        "//engine/client",
        "//engine/consensus",
        "//engine/locks",
        "//engine/node",
        "//engine/types",
        "//sim/agents",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/run",
        "//sim/world",
        "//sim/world:describe",
        "//tools/dev/simulator",
    ],
)

room_tests(
    name = "tests",
    exclude = ["scenario_test.cc"],
    deps = [
        ":testing",
        "//engine/base",
        "//sim/run",
        "//sim/world",
        "//tools/dev/simulator",
    ],
)

room_tests(
    name = "scenarios",
    srcs = ["scenario_test.cc"],
    main = None,
    data = glob(["*.txt"]),
    deps = [":testing"],
)
