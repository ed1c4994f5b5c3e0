load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

room(
    name = "testing",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/types",
        "//engine/wire",
    ],
)

room_tests(
    name = "tests",
    deps = [
        ":testing",
        "//engine/base:random",
        "//engine/types",
        "//engine/wire",
        "//engine/wire:wire_fbs",
        "@com_github_google_flatbuffers//:runtime_cc",
    ],
)
