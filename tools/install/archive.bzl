"""One archive of a library and of all of ours that it needs."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")
load(":objects.bzl", "objects_of")

def _archive_impl(ctx):
    left_out = objects_of(ctx, ctx.attr.beside) if ctx.attr.beside else []
    objects = [file for file in objects_of(ctx, ctx.attr.library) if file not in left_out]
    archive = ctx.actions.declare_file(ctx.attr.archive_name)
    toolchain = find_cpp_toolchain(ctx)
    arguments = ctx.actions.args()
    arguments.add(toolchain.ar_executable)
    arguments.add(toolchain.objcopy_executable)
    arguments.add(archive)
    arguments.add_all(objects)
    ctx.actions.run_shell(
        inputs = depset(objects, transitive = [toolchain.all_files]),
        outputs = [archive],
        # "q": two objects may have one name, from two folders.
        # Only the g++ that wrote the intermediate code could link it.
        command = """ar=$1 objcopy=$2; shift 2; rm -f "$1"; "$ar" qcsD "$@" && "$objcopy" -D -R '.gnu.lto_*' "$1" """,
        arguments = [arguments],
        mnemonic = "CachalotArchive",
    )
    return DefaultInfo(
        files = depset([archive]),
        runfiles = ctx.runfiles(files = [archive]),
    )

archive = rule(
    implementation = _archive_impl,
    attrs = {
        "archive_name": attr.string(mandatory = True, doc = "libX.a"),
        "beside": attr.label(providers = [CcInfo], doc = "A library whose objects are in another archive."),
        "library": attr.label(mandatory = True, providers = [CcInfo]),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
    doc = "Position-independent objects of `library` and its dependencies in this workspace.",
)
