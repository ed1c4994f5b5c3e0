load("//tools/build:room_tests.bzl", "room_tests")

# The C++ tests have no parser for YAML.
genrule(
    name = "openapi_json",
    testonly = True,
    srcs = ["//tools/agent/http:openapi.yaml"],
    outs = ["openapi.json"],
    cmd = "python3 -c 'import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)' <$< >$@",
)

room_tests(
    name = "tests",
    data = [
        "openapi.json",
        "//tools/docs:http.md",
    ],
    exclude = ["cost_test.cc"],
    helpers = ["exchange.h"],
    deps = [
        "//engine/types",
        "//io/local",
        "//tools/agent/http",
        "//tools/agent/http_wire",
        "//tools/base",
    ],
)

# A program of its own, because it replaces operator new.
room_tests(
    name = "cost",
    srcs = ["cost_test.cc"],
    options = {"cost_test": {"tags": ["uninstrumented"]}},
    deps = [
        "//io/local",
        "//tests/engine/budget:counted",
        "//tools/agent/http",
    ],
)
