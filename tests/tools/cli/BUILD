sh_test(
    name = "arguments_test",
    srcs = ["arguments_test.py"],
    data = [
        "//tests/released:survey.py",
        "//tests/runner:needs",
        "//tools:cachalot",
    ],
)
