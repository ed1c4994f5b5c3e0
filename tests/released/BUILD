load("//tests:stages.bzl", "SECOND_STAGE")
load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

FIXTURES = glob([
    "*.*.*/*",
    "stored/*",
])

room_tests(
    data = FIXTURES,
    deps = [
        "//engine/wire",
        "//io/local",
        "//io/telemetry",
    ],
)

[sh_test(
    name = name,
    srcs = ["released_test.sh"],
    args = [test_class],
    data = FIXTURES + data + [
        "client_survey.py",
        "java_survey.py",
        "released_test.py",
        "survey.py",
    ],
    tags = tags,
) for name, test_class, data, tags in [
    ("interface_test", "Interface", ["//tools/go", "//tools/install", "//tools/node"], []),
    ("java_interface_test", "JavaInterface", ["//tools/java"], SECOND_STAGE),
    ("sources_test", "Sources", ["//:WORKSPACE"], ["external"]),
    ("stored_data_test", "StoredData", ["//tools:cachalot", "//tools/python"], []),
]]

room(
    name = "record_wire_main",
    srcs = ["record_wire.cc"],
    deps = [
        "//engine/wire",
        "//tests/engine/wire:testing",
    ],
)

cc_binary(
    name = "record_wire",
    testonly = True,
    deps = [":record_wire_main"],
)

# For the tests in Python that start agents.
exports_files(
    ["survey.py"],
    visibility = ["//tests:__subpackages__"],
)
