# The Python package beside real agents.
[sh_test(
    name = name,
    size = "medium",
    srcs = ["python_test.sh"],
    args = [file],
    data = data + [
        file,
        "agents.py",
        "//tests/released:survey.py",
        "//tools:cachalot",
        "//tools/install:libcachalot.so",
        "//tools/python",
    ],
    tags = ["uninstrumented"],
) for name, file, data in [
    ("python_test", "cachalot_test.py", []),
    ("guest_test", "guest_test.py", []),
    ("client_test", "client_test.py", []),
    ("failover_test", "failover_test.py", ["counter_client.py"]),
    ("package_test", "package_test.py", [
        "//tools/docs:python.md",
        "//tools/python:pyproject.toml",
    ]),
]]

# A contender for the test of all languages.
exports_files(
    ["counter_client.py"],
    visibility = ["//tests:__subpackages__"],
)
