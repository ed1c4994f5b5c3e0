load("//tools/build:room.bzl", "room")

room(
    name = "harness",
    data = ["//tools:cachalot"],
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/os",
        "//io/secure",
        "//tools/base",
        "//tools/cli/secure",
        "@nlohmann_json//:json",
    ],
)
