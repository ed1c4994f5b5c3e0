load("//tools/build:room.bzl", "room")

room(
    name = "parts",
    testonly = True,
    deps = [
        "//engine/agent",
        "//engine/holder",
        "//engine/types",
        "//io/api",
        "//io/recipes",
        "//tools/base",
        "@nlohmann_json//:json",
    ],
)

cc_binary(
    name = "adapter",
    testonly = True,
    visibility = ["//tests:__subpackages__"],
    deps = [":parts"],
)

# As in //tests/mutants:mutant.bzl, the patched copy comes before the original.
[cc_binary(
    name = name,
    testonly = True,
    srcs = ["//tests/mutants:%s_copy" % name],
    features = ["-layering_check"],
    linkopts = ["-Wl,--allow-multiple-definition"],
    tags = ["manual"],
    visibility = ["//tests/conformance:__pkg__"],
    deps = [":parts"],
) for name in [
    "holder_changes_its_cluster",
    "holder_releases_when_told",
]]
