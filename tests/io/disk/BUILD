load("//tools/build:room_tests.bzl", "room_tests")

room_tests(
    name = "tests",
    exclude = [
        "journal_conformance_test.cc",
        "journal_disk_test.cc",
    ],
    # The sandbox has only one user.
    options = {"state_dir_test": {"tags": ["no-sandbox"]}},
    deps = [
        "//engine/base",
        "//engine/storage",
        "//engine/types",
        "//io/disk",
        "//io/os",
        "//io/telemetry",
        "//tests/engine/storage:testing",
        "//tests/io/testing",
    ],
)

# A program of its own, because the failing disk replaces fdatasync(), as
# journal_dir_test.cc does.
room_tests(
    name = "on_failing_disk",
    srcs = [
        "journal_conformance_test.cc",
        "journal_disk_test.cc",
    ],
    deps = [
        "//engine/base",
        "//engine/base:random",
        "//engine/types",
        "//io/disk",
        "//sim/world",
        "//sim/world:describe",
        "//tests/engine/storage:testing",
        "//tests/io/testing:failing_disk",
    ],
)
