load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# Properties of the leaves: what must hold of all values, tried on many that
# RapidCheck draws, and shrunk to the least that breaks it.

room(
    name = "main",
    srcs = ["property_main.cc"],
    hdrs = [],
    alwayslink = True,
    deps = ["//tests/runner"],
)

room_tests(
    name = "tests",
    main = ":main",
    deps = [
        "//engine/base:random",
        "//engine/consensus",
        "//engine/locks",
        "//engine/membership",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "//sim/world",
        "//sim/world:describe",
        "//tests/engine/consensus:parts",
        "//tests/engine/locks:testing",
        "//tests/engine/storage:testing",
        "//tests/engine/wire:testing",
        "@rapidcheck",
    ],
)
