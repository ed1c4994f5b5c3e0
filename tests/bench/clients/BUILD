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

# For tests/engine/budget/compare_instructions.sh.
cc_binary(
    name = "pairs",
    testonly = True,
    srcs = ["pairs.cc"],
    deps = [
        "//io/api",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
    ],
)
