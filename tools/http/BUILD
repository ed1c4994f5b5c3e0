load("//tools/build:room.bzl", "room")

exports_files(["openapi.yaml"])

room(
    name = "http",
    deps = [
        "//engine/base",
        "//engine/agent",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/os",
        "//tools/base",
        "//tools/json",
        "@http_parser",
        "@nlohmann_json//:json",
        "@rapidjson",
    ],
)
