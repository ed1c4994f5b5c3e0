load("//tools/build:room.bzl", "room")
load("//tools/build:room_tests.bzl", "room_tests")

# What a plain lock costs, counted without a clock. See tests/README.md.

_DEPS = [
    "//engine/base",
    "//engine/locks",
    "//engine/node",
    "//engine/types",
]

# It replaces operator new.
room(
    name = "counted",
    exclude = ["pairs.cc"],
    alwayslink = True,
    deps = _DEPS,
)

room_tests(
    name = "tests",
    # Under ASan, no memory is used again.
    options = {"budget_test": {"tags": ["uninstrumented"]}},
    deps = _DEPS + [":counted"],
)

room(
    name = "pairs_main",
    srcs = ["pairs.cc"],
    hdrs = [],
    deps = [":counted"],
)

# For compare_instructions.sh.
cc_binary(
    name = "pairs",
    testonly = True,
    deps = [":pairs_main"],
)
