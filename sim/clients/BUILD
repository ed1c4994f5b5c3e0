load("//tools/build:room.bzl", "room")

room(
    name = "clients",
    deps = [
        "//engine/client",
        "//engine/jobs",
        "//engine/node",
        "//engine/types",
        "//sim/checkers",
        "//sim/judge",
        "//sim/world",
        "//sim/world:describe",
        "@nlohmann_json//:json",
    ],
)
