load("//tools/build:room.bzl", "room")

exports_files([
    "alerts.yaml",
    "dashboard.json",
])

room(
    name = "monitor",
    deps = [
        "//engine/base",
        "//engine/jobs",
        "//engine/types",
        "//io/api:version",
        "//io/discovery",
        "//io/local",
        "//io/os",
        "//io/telemetry",
        "//tools/agent/http_wire",
    ],
)
