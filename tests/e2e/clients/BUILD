# Real clients in several languages beside real agents.

cc_binary(
    name = "counter",
    testonly = True,
    srcs = ["counter.cc"],
    deps = [
        "//io/api",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
    ],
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
