load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

room(
    name = "testing",
    deps = [
        "//engine/base:random",
        "//engine/locks",
        "//engine/locks:lock_table_fbs",
        "//engine/types",
        "@com_github_google_flatbuffers//:runtime_cc",
        "@com_google_googletest//:gtest",
    ],
)

room_tests(
    name = "tests",
    deps = [
        ":testing",
        "//engine/base:random",
        "//engine/locks",
        "//engine/types",
        "//engine/locks:lock_table_fbs",
        "//sim/checkers",
        "//sim/judge",
        "//sim/model",
        "@com_github_google_flatbuffers//:runtime_cc",
    ],
)
