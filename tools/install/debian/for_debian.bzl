"""Files for a package or a release, built by Debian's compiler.

What a newer g++ compiles needs its own libstdc++. Debian could neither run such
a program nor link such an archive.
"""

load("@compiler_debian//:facts.bzl", "IS_HIDDEN")

_CROSSTOOL = "//command_line_option:crosstool_top"

def _use_debian_impl(_settings, _attr):
    return {_CROSSTOOL: "@compiler_debian//:toolchain"}

_use_debian = transition(implementation = _use_debian_impl, inputs = [], outputs = [_CROSSTOOL])

def _rebuilt_impl(ctx):
    return [DefaultInfo(
        files = depset(ctx.files.srcs),
        runfiles = ctx.runfiles(files = ctx.files.srcs),
    )]

_rebuilt = rule(
    implementation = _rebuilt_impl,
    attrs = {
        "srcs": attr.label_list(cfg = _use_debian),
        "_allowlist_function_transition": attr.label(
            default = "@bazel_tools//tools/allowlists/function_transition_allowlist",
        ),
    },
)

def for_debian(name, srcs):
    """A filegroup. Its files are built a second time only if the default compiler is another."""
    (_rebuilt if IS_HIDDEN else native.filegroup)(name = name, srcs = srcs)
