# The Python package over the shared library, beside a real agent.
[sh_test(
    name = name,
    size = "medium",
    srcs = ["python_test.sh"],
    args = [file],
    data = [
        file,
        "//tests/released:survey.py",
        "//tools:cachalot",
        "//tools/install:libcachalot.so",
        "//tools/python",
    ],
    tags = ["uninstrumented"],
) for name, file in [
    ("python_test", "cachalot_test.py"),
    ("guest_test", "guest_test.py"),
]]
