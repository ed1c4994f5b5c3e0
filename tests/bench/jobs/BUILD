# See measure.py.
sh_binary(
    name = "jobs",
    testonly = True,
    srcs = ["measure.py"],
    data = [
        "//tests/released:survey.py",
        "//tests/sim/report:browser.py",
        "//tools:cachalot",
    ],
)
