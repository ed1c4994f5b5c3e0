load("//tools/build:room.bzl", "room")

room(
    name = "birth",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/consensus",
        "//engine/locks",
        "//engine/types",
        "//engine/wire",
    ],
)

exports_files(["README.md"])
