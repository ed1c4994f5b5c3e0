# The macros from which the BUILD files are made. See README.md.

package(default_visibility = ["//:__subpackages__"])

exports_files(["join_sources.sh"])

# --config=clang: every source is a translation unit of its own.
config_setting(
    name = "separate_sources",
    define_values = {"sources": "separate"},
)

config_setting(
    name = "separate_fastbuild",
    define_values = {"sources": "separate"},
    values = {"compilation_mode": "fastbuild"},
)

config_setting(
    name = "fastbuild",
    values = {"compilation_mode": "fastbuild"},
)

config_setting(
    name = "opt",
    values = {"compilation_mode": "opt"},
)
