load("//tests:stages.bzl", "ALONE", "SECOND_STAGE")

# See README.md. TypeScript comes from the npm registry.
sh_test(
    name = "services_test",
    size = "large",
    srcs = ["services_test.sh"],
    args = ["tests.services"],
    data = glob(["*.py"]) + [
        ":stubborn_cc",
        "//tests/released:survey.py",
        "//tests/tools/go:go.mod",
        "//tests/tools/go:go_cache.tar",
        "//tools:cachalot",
        "//tools/docs",
        "//tools/examples/service:service_cc",
        "//tools/examples/service:sources",
        "//tools/go",
        "//tools/java",
        "//tools/node",
        "//tools/python",
    ],
    tags = SECOND_STAGE + ALONE + [
        "requires-network",
        "uninstrumented",
    ],
)

sh_test(
    name = "reload_test",
    size = "medium",
    srcs = ["services_test.sh"],
    args = ["tests.services.reload_test"],
    data = [
        "deployments.py",
        "gunicorn_master.py",
        "reload_test.py",
        "stubborn.py",
        "//tests/released:survey.py",
        "//tools/docs:guide-python.md",
        "//tools/examples/service:sources",
        "//tools/python",
    ],
    tags = SECOND_STAGE + ["uninstrumented"],
)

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

genrule(
    name = "stubborn_source",
    srcs = [
        "stubborn.py",
        "//tools/examples/service:sources",
    ],
    outs = ["stubborn.cc"],
    cmd = "/usr/bin/python3 $(location stubborn.py) tools/examples/service/service.cc >$@",
    tags = ["manual"],
)

cc_binary(
    name = "stubborn_cc",
    testonly = True,
    srcs = ["stubborn.cc"],
    tags = ["manual"],
    deps = [
        "//:cachalot",
        "//tools/examples/service:httplib",
    ],
)
