# One service in five languages, and the store that it writes to. See README.md.
filegroup(
    name = "sources",
    srcs = glob([
        "*.cc",
        "*.go",
        "*.java",
        "*.mjs",
        "*.py",
    ]),
    visibility = ["//tests:__subpackages__"],
)
