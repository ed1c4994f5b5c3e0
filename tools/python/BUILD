# The package `cachalot`: a client of agents in pure Python, and a member over libcachalot.so.
filegroup(
    name = "python",
    srcs = glob(["cachalot/*.py"]) + ["cachalot/py.typed"],
    visibility = [
        "//tests:__subpackages__",
        "//tools/dev/benchmark:__pkg__",
        "//tools/install:__pkg__",
        "//tools/release:__pkg__",
    ],
)

exports_files(
    ["pyproject.toml"],
    visibility = [
        "//tests:__subpackages__",
        "//tools/release:__pkg__",
    ],
)
