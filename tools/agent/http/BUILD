load("//tools/build:room.bzl", "room")

exports_files(["openapi.yaml"])

room(
    name = "http",
    deps = [
        "//engine/agent",
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/os",
        "//tools/agent/http_wire",
        "//tools/agent/json",
        "//tools/base",
        "@nlohmann_json//:json",
    ],
)
