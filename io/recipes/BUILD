load("//tools/build:room.bzl", "room")

room(
    name = "recipes",
    deps = [
        "//engine/base",
        "//engine/jobs",
        "//engine/types",
        "//io/api",
        "//io/os",
        "//io/service",
        "//io/telemetry",
        "@com_google_absl//absl/cleanup",
    ],
)
