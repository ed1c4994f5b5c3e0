load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

room(
    name = "testing",
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/storage",
        "//engine/types",
    ],
)

room_tests(
    name = "tests",
    exclude = ["kept_format_test.cc"],
    deps = [
        ":testing",
        "//engine/base",
        "//engine/base:random",
        "//engine/storage",
        "//engine/types",
        "//sim/world",
    ],
)

room_tests(
    name = "kept_format",
    srcs = ["kept_format_test.cc"],
    main = None,
    data = glob(["journal.format*"]),
    deps = [
        "//engine/base",
        "//engine/locks",
        "//engine/storage",
        "//engine/types",
        "//engine/wire",
        "//tests/engine/locks:testing",
    ],
)
