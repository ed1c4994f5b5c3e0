sh_test(
    name = "judge_test",
    size = "small",
    srcs = ["services_test.sh"],
    args = ["tests.services.judge_test"],
    data = [
        "history.py",
        "judge.py",
        "judge_test.py",
    ],
)
