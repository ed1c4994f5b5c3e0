exports_files([
    ".bazeliskrc",
    ".clang-tidy",
    "README.md",
    "WORKSPACE",
])

# What a program links that takes locks: #include "cachalot/coordinator.h".
alias(
    name = "cachalot",
    actual = "//io/include:cachalot",
    visibility = ["//visibility:public"],
)

# What a test links that simulates a cluster: #include "cachalot/simulation.h".
alias(
    name = "simulation",
    actual = "//tools/simulation:library",
    visibility = ["//visibility:public"],
)
