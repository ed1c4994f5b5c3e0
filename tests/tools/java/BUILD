load("//tests:stages.bzl", "ALONE", "SECOND_STAGE")

# Only the second stage installs a JDK.
[sh_test(
    name = part + "_test",
    size = "large",
    srcs = ["java_test.sh"],
    args = [part],
    data = glob(["**/*.java"]) + data + [
        "//tools:cachalot",
        "//tools/docs:guide-java.md",
        "//tools/docs:java.md",
        "//tools/java",
    ],
    env = {"CACHALOT_PROGRAM": "tools/cachalot"},
    tags = SECOND_STAGE + (ALONE if part == "conformance" else []),
) for part, data in [
    ("api", []),
    ("conformance", ["//tests/conformance:suite"]),
    ("core", [
        "//tests/conformance:suite",
        "//tests/conformance/adapters/cpp:adapter",
    ]),
    ("lint", [
        "//tools/dev/benchmark:load",
        "//tools/examples/service:sources",
    ]),
    ("maven", []),
]]
