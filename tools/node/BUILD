# The npm package. Bazel only hands its files to npm.
filegroup(
    name = "node",
    srcs = glob([
        "src/**/*.mts",
        "src/**/*.ts",
    ]) + [
        "eslint.config.js",
        "package.json",
        "package-lock.json",
        "prepare.js",
        "tsconfig.json",
    ],
    visibility = [
        "//tests:__subpackages__",
        "//tools/release:__pkg__",
    ],
)
