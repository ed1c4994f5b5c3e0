load("//tests:stages.bzl", "ALONE", "SECOND_STAGE")

# See README.md.
filegroup(
    name = "suite",
    testonly = True,
    srcs = glob([
        "*.py",
        "adapters/*.py",
    ]) + [
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
        "//tools/docs:clients.md",
    ],
    visibility = ["//tests:__subpackages__"],
)

[sh_test(
    name = name + "_core_test",
    timeout = "long",
    srcs = ["//tests/tools/python:python_test.sh"],
    args = [
        "tests/conformance/clients_test.py",
        "core",
        column,
    ],
    data = [
        ":suite",
        "//tests/conformance/adapters/cpp:adapter",
    ] + client,
    tags = tags,
) for name, column, client, tags in [
    ("commands", "commands", [], []),
    ("cpp", "C++", [], []),
    ("go", "Go", ["//tests/tools/go:programs"], ["uninstrumented"]),
    ("python", "Python", ["//tools/python"], ["uninstrumented"]),
]]

sh_test(
    name = "processes_test",
    timeout = "long",
    srcs = ["//tests/tools/python:python_test.sh"],
    args = [
        "tests/conformance/clients_test.py",
        "processes",
        "commands",
        "C++",
        "Go",
        "Python",
    ],
    data = [
        ":suite",
        "//tests/conformance/adapters/cpp:adapter",
        "//tests/tools/go:programs",
        "//tools/python",
    ],
    tags = ALONE,
)

sh_test(
    name = "coverage_test",
    srcs = ["//tests/tools/python:python_test.sh"],
    args = ["tests/conformance/coverage_test.py"],
    data = [
        ":suite",
        "README.md",
        "contract.md",
    ],
)

sh_test(
    name = "mutants_test",
    timeout = "long",
    srcs = ["//tests/tools/python:python_test.sh"],
    args = ["tests/conformance/mutants_test.py"],
    data = [
        ":suite",
        "//tests/conformance/adapters/cpp:holder_changes_its_cluster",
        "//tests/conformance/adapters/cpp:holder_releases_when_told",
        "//tests/tools/go:adapter_sources",
        "//tools/go",
        "//tools/python",
    ],
    tags = SECOND_STAGE,
)
