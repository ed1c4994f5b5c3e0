"""One archive of a library and of all of ours that it needs."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

def _linker_inputs(library):
    return library[CcInfo].linking_context.linker_inputs.to_list() if library else []

def _archive_impl(ctx):
    objects = []
    left_out = [linker_input.owner for linker_input in _linker_inputs(ctx.attr.beside)]
    for linker_input in _linker_inputs(ctx.attr.library):
        if linker_input.owner in left_out:
            continue

        # What is not ours comes from Debian, as archives of its own.
        if linker_input.owner.workspace_name != ctx.label.workspace_name:
            continue
        for library in linker_input.libraries:
            # For programs at any address, and for a shared library.
            objects.extend(library.pic_objects or library.objects or [])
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
