load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

room(
    name = "testing",
    deps = [
        "//engine/base",
        "//io/os",
        "//io/secure",
        "//tools/cli/secure",
    ],
)

room_tests(
    name = "tests",
    deps = [
        ":testing",
        "//engine/base",
        "//io/os",
        "//io/secure",
        "@openssl//:crypto",
        "@openssl//:ssl",
    ],
)
