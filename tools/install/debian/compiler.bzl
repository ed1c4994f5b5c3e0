"""Finds out whether packages need another compiler than the default one."""

load("@bazel_tools//tools/cpp:cc_configure.bzl", "cc_autoconf_impl")

_DEBIAN_GCC = "/usr/bin/gcc"

def _debian_compiler_impl(ctx):
    debian = ctx.path(_DEBIAN_GCC)
    default = ctx.which("gcc")

    # A compiler that the user has named in CC builds the packages too.
    is_hidden = ("CC" not in ctx.os.environ and default != None and debian.exists and
                 default.realpath != debian.realpath)
    if is_hidden:
        cc_autoconf_impl(ctx, {"gcc": _DEBIAN_GCC})
    else:
        ctx.file("BUILD")
    ctx.file("facts.bzl", "IS_HIDDEN = %r\n" % is_hidden)

# IS_HIDDEN of `@NAME//:facts.bzl` says whether another gcc precedes Debian's on
# the PATH. If so, `@NAME//:toolchain` is Debian's, for --crosstool_top.
debian_compiler = repository_rule(
    implementation = _debian_compiler_impl,
    configure = True,
    environ = ["CC", "PATH"],
)
