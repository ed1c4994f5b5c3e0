package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/install:__pkg__",
])

# Tests compile, run or check these pages.
exports_files(
    glob(["*.md"]),
    visibility = ["//tests:__subpackages__"],
)

filegroup(
    name = "docs",
    srcs = glob(["*.md"]),
)

filegroup(
    name = "pictures",
    srcs = glob([
        "*.png",
        "*.svg",
    ]),
)
