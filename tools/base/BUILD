load("//tools/build:room.bzl", "room")

room(
    name = "base",
    deps = [
        "//engine/base",
        "//engine/types",
        "//io/api:version",
        "//io/os",
        "//io/telemetry",
        "@cli11//:cli11",
        "@nlohmann_json//:json",
    ],
)
