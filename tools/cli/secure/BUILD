load("//tools/build:room.bzl", "room")

room(
    name = "secure",
    deps = [
        "//engine/base",
        "//engine/storage",
        "//engine/types",
        "//io/disk",
        "//io/os",
        "//io/secure",
        "@openssl//:crypto",
    ],
)
