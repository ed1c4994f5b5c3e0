load("//tests:stages.bzl", "ALONE", "SECOND_STAGE")

SOURCES = glob(["*.py"]) + [
    "left_out.toml",
    "//tests/released:commits",
    "//tests/released:releases.py",
    "//tests/released:survey.py",
]

PARTS = {
    "commands": ["no-sandbox"],  # which has only one user
    "cpp": [],
    "go": [],
    "java": [],
    "node": ["requires-network"],
    "python": [],
}

# The tests of the latest release. They read the checkout and its history, so they are not cached.
[sh_test(
    name = part + suffix,
    size = "large",
    srcs = ["former_test.sh"],
    args = [
        part,
        "--alone=yes" if alone else "--alone=no",
    ],
    data = SOURCES + [
        "//:WORKSPACE",
        "//tools/install",
    ],
    tags = SECOND_STAGE + ["external"] + tags + alone,
) for part, tags in PARTS.items() for suffix, alone in [
    ("_test", []),
    ("_conformance_test", ALONE),
]]

sh_test(
    name = "runner_test",
    size = "small",
    srcs = ["runner_test.py"],
    data = SOURCES,
)
