# The npm package. Bazel only hands its files to npm.
filegroup(
    name = "node",
    srcs = glob(["src/**/*.ts"]) + [
        "eslint.config.js",
        "package.json",
        "package-lock.json",
        "tsconfig.json",
    ],
    visibility = [
        "//tests:__subpackages__",
        "//tools/release:__pkg__",
    ],
)
