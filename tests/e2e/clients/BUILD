load("//tools/build:room.bzl", "room")

# Real clients in several languages beside real agents.

room(
    name = "counter_main",
    deps = ["//io/api"],
)

cc_binary(
    name = "counter",
    testonly = True,
    deps = [":counter_main"],
)

COMMON = [
    "durable_cluster.py",
    "//tests/released:survey.py",
    "//tools:cachalot",
]

COUNTERS = COMMON + [
    "counter.sh",
    ":counter",
    "//tests/tools/go:programs",
    "//tests/tools/python:counter_client.py",
    "//tools/python",
]

sh_test(
    name = "http_test",
    srcs = ["http_test.py"],
    data = COMMON,
)

sh_test(
    name = "http_close_test",
    srcs = ["http_close_test.py"],
    data = COMMON,
)

sh_test(
    name = "restart_test",
    srcs = ["restart_test.py"],
    data = COMMON,
)

sh_test(
    name = "counter_test",
    srcs = ["counter_test.py"],
    data = COUNTERS,
)

# For `//tools:soak -- --languages`, which adds a Node.js client that is
# generated from the OpenAPI file.
sh_library(
    name = "soak_files",
    testonly = True,
    srcs = ["counter_test.py"],
    data = COUNTERS + glob(["node/*"]) + ["//tools/agent/http:openapi.yaml"],
    visibility = ["//tools:__pkg__"],
)

# For ESLint.
exports_files(
    ["node/counter.ts"],
    visibility = ["//tests/tools/node:__pkg__"],
)
