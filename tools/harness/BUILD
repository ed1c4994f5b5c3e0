package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

cc_library(
    name = "agent_cluster",
    srcs = ["agent_cluster.cc"],
    hdrs = ["agent_cluster.h"],
    data = ["//tools:cachalot"],
    deps = [
        "//engine/types:address",
        "//engine/base:check",
        "//io/os:socket",
        "//io/os:wait_deadline",
        "//io/secure:key_ring",
        "//tools/base:child_process",
        "//tools/base:interrupt",
        "//tools/base:words",
        "//tools/secure:authority",
        "//tools/secure:key_file",
        "@com_google_absl//absl/functional:function_ref",
        "@com_google_absl//absl/status",
        "@com_google_absl//absl/status:statusor",
        "@com_google_absl//absl/strings",
        "@com_google_absl//absl/time",
        "@nlohmann_json//:json",
    ],
)
