load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# The codec that built JSON trees, kept until the new one is compared with it.
room(
    name = "former",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/os",
        "//io/telemetry",
        "//tools/base",
        "//tools/http",
        "//tools/json",
        "//tools/monitor",
        "@http_parser",
    ],
)

room_tests(
    name = "tests",
    deps = [
        ":former",
        "//engine/base:random",
        "//io/local",
        "//tools/http",
    ],
)
