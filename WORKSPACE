workspace(name = "cachalot")

# tools/bazel installs every package, from Debian or conda-forge; nothing is
# downloaded by Bazel. Stand-ins carry upstream's own repository names and
# labels, so a source build can replace any of them without a change to our
# BUILD files. Other workspaces call the first of these two.

load("//tools/deps:deps.bzl", "cachalot_deps", "cachalot_development_deps")

cachalot_deps()

cachalot_development_deps()
