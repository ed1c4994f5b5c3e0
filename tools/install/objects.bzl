"""The objects of a library and of all of ours that it needs, in the order of a release's link.

Many objects have a copy of the same inline function, and the linker keeps the
first. So the best optimized objects come first.
"""

load("//tools/build:levels.bzl", "release_rank")

def _rank(file):
    return release_rank(file.owner.package)

def objects_of(ctx, library):
    """Position-independent objects, for programs at any address and for a shared library."""
    objects = []
    for linker_input in library[CcInfo].linking_context.linker_inputs.to_list():
        # What is not ours comes from Debian, as archives of its own.
        if linker_input.owner.workspace_name == ctx.label.workspace_name:
            for part in linker_input.libraries:
                objects.extend(part.pic_objects or part.objects or [])
    return sorted(objects, key = _rank)

def _hot_objects_impl(ctx):
    return DefaultInfo(files = depset([file for file in objects_of(ctx, ctx.attr.library) if _rank(file) < 2]))

hot_objects = rule(
    implementation = _hot_objects_impl,
    attrs = {"library": attr.label(mandatory = True, providers = [CcInfo])},
    doc = "For the `srcs` of a program, which Bazel links before its `deps`.",
)
