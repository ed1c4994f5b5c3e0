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
    "//tests/tools/go:counter",
    "//tests/tools/python:counter_client.py",
    "//tools/python",
]

sh_test(
    name = "http_test",
    srcs = ["http_test.py"],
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
    tags = ["exclusive"],
)

# The same for ten minutes, and with a Node.js client that is generated from the
# OpenAPI file. It needs npm and its registry.
sh_binary(
    name = "soak",
    testonly = True,
    srcs = ["counter_test.py"],
    args = [
        "--seconds=600",
        "--node",
    ],
    data = COUNTERS + glob(["node/*"]) + ["//tools/http:openapi.yaml"],
    visibility = ["//tools:__pkg__"],
)
