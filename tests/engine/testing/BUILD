load("//tools/build:room.bzl", "room")

# What the tests of several folders of engine/ share.

room(
    name = "testing",
    deps = [
        "//engine/base",
        "//engine/lifecycle",
        "//engine/node",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//sim/world",
        "//sim/world:describe",
        "@com_google_googletest//:gtest",
    ],
)
