load("//tests:stages.bzl", "SECOND_STAGE")

SOURCES = glob(["*.py"]) + [
    "left_out.toml",
    "//tests/released:commits",
    "//tests/released:releases.py",
    "//tests/released:survey.py",
]

# The tests of the latest release. They read the checkout and its history, so they are not cached.
[sh_test(
    name = part + "_test",
    size = "large",
    srcs = ["former_test.sh"],
    args = [part],
    data = SOURCES + [
        "//:WORKSPACE",
        "//tools/install",
    ],
    tags = SECOND_STAGE + ["external"] + tags,
) for part, tags in [
    ("commands", ["no-sandbox"]),  # which has only one user
    ("cpp", []),
    ("go", []),
    ("java", []),
    ("node", ["requires-network"]),
    ("python", []),
]]

sh_test(
    name = "runner_test",
    size = "small",
    srcs = ["runner_test.py"],
    data = SOURCES,
)
