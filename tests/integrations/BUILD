load("//tests:stages.bzl", "SECOND_STAGE")

# Cachalot beside the programs that its users run, from Debian.
[sh_test(
    name = name,
    srcs = ["//tests/tools/python:python_test.sh"],
    args = ["tests/integrations/%s.py" % name],
    data = data + [
        name + ".py",
        "services.py",
        "//tests/conformance:suite",
        "//tools/python",
    ],
    tags = SECOND_STAGE,
) for name, data in [
    ("https_test", [
        "//tests/tools/go:programs",
        "//tools/docs:http.md",
    ]),
    ("postgresql_test", [
        "//tools/docs:guide.md",
        "//tools/docs:guide-python.md",
    ]),
    ("python_servers_test", ["application.py"]),
]]
