# The Python package beside real agents.
[sh_test(
    name = name,
    size = "medium",
    srcs = ["python_test.sh"],
    args = ["tests/tools/python/" + file],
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
    ("clock_test", "clock_test.py", []),
    ("drain_test", "drain_test.py", []),
    ("failure_test", "failure_test.py", []),
    ("lead_test", "lead_test.py", []),
    ("loan_test", "loan_test.py", []),
    ("loss_test", "loss_test.py", []),
    ("maximum_hold_test", "maximum_hold_test.py", []),
    ("member_test", "member_test.py", ["//tests/runner:needs"]),
    ("scale_test", "scale_test.py", []),
    ("misuse_test", "misuse_test.py", []),
    ("package_test", "package_test.py", [
        "//tools/docs:guide-python.md",
        "//tools/docs:python.md",
        "//tools/python:pyproject.toml",
    ]),
]]

sh_test(
    name = "versions_test",
    size = "large",
    srcs = ["versions_test.sh"],
    data = [
        "agents.py",
        "client_test.py",
        "misuse_test.py",
        "python_test.sh",
        "//tests/conformance:suite",
        "//tools/python",
        "//tools/python:pyproject.toml",
    ],
    tags = [
        "manual",
        "requires-network",
    ],
)

exports_files(
    [
        "counter_client.py",
        "python_test.sh",
    ],
    visibility = ["//tests:__subpackages__"],
)
