load("//tools/build:room.bzl", "room")

exports_files(["openapi.yaml"])

room(
    name = "http",
    exclude = [
        "http_message.h",
        "request_parser.*",
    ],
    deps = [
        ":request_parser",
        "//engine/agent",
        "//engine/base",
        "//engine/types",
        "//io/api",
        "//io/local",
        "//io/os",
        "//tools/agent/json",
        "//tools/base",
        "@nlohmann_json//:json",
        "@rapidjson",
    ],
)

# Separate, because Boost takes long to compile.
room(
    name = "request_parser",
    srcs = ["request_parser.cc"],
    hdrs = [
        "http_message.h",
        "request_parser.h",
    ],
    deps = ["@boost//:beast"],
)
