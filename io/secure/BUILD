load("//tools/build:room.bzl", "room")

room(
    name = "secure",
    deps = [
        "//engine/base",
        "//engine/storage",
        "//engine/types",
        "//io/os",
        "@openssl//:crypto",
        "@openssl//:ssl",
    ],
)
