load("//tools/build:room.bzl", "room")

# See measure.py.
sh_binary(
    name = "clients",
    testonly = True,
    srcs = ["//tests/tools/python:python_test.sh"],
    args = ["tests/bench/clients/measure.py"],
    data = [
        "holding.py",
        "load.py",
        "measure.py",
        "scaling.py",
        "//tests/conformance:suite",
        "//tests/tools/go:programs",
        "//tools/python",
    ],
)

room(
    name = "pairs_main",
    deps = ["//io/api"],
)

# For tests/engine/budget/compare_instructions.sh.
cc_binary(
    name = "pairs",
    testonly = True,
    deps = [":pairs_main"],
)
