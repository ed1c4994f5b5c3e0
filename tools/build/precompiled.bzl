"""Precompiled headers for g++."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

def _precompile(ctx, toolchain, header):
    features = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain)
    variables = cc_common.create_compile_variables(
        cc_toolchain = toolchain,
        feature_configuration = features,
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + ctx.attr.copts,
        use_pic = True,
    )
    flags = cc_common.get_memory_inefficient_command_line(
        feature_configuration = features,
        action_name = "c++-compile",
        variables = variables,
    )
    output = ctx.actions.declare_file(header.basename + ".gch")
    ctx.actions.run(
        executable = toolchain.compiler_executable,
        arguments = flags + ["-x", "c++-header", header.path, "-o", output.path],
        use_default_shell_env = True,
        inputs = [header],
        outputs = [output],
        mnemonic = "Precompile",
        progress_message = "Precompiling " + header.short_path,
    )
    return output

def _precompiled_header_impl(ctx):
    toolchain = find_cpp_toolchain(ctx)
    files = []
    flags = ""
    copying = ""

    # Not in other workspaces, whose toolchains are unknown.
    if "clang" not in toolchain.compiler_executable and not ctx.label.workspace_name:
        header = ctx.actions.declare_file(ctx.label.name + "_precompiled.h")
        ctx.actions.write(header, "".join(["#include <%s>\n" % name for name in ctx.attr.headers]))
        files = [header, _precompile(ctx, toolchain, header)]
        flags = "-include " + header.path

        # A cross compiler has the `cpu` of this machine.
        if toolchain.cpu == "k8" and "aarch64" not in toolchain.compiler_executable:
            copying = "-mstringop-strategy=libcall"
    return [
        CcInfo(compilation_context = cc_common.create_compilation_context(headers = depset(files))),
        platform_common.TemplateVariableInfo({"FAST_COPIES": copying, "PRECOMPILED": flags}),
    ]

# A target that has this rule in `deps` and `toolchains` uses the headers with
# the compiler option $(PRECOMPILED). If its other options differ too much, g++
# parses the headers as usual. With clang the variable is empty.
#
# With $(FAST_COPIES), g++ on x86-64 clears and copies a struct of a few hundred
# bytes with the C library instead of `rep stos`, which is slow to start.
precompiled_header = rule(
    implementation = _precompiled_header_impl,
    attrs = {
        "copts": attr.string_list(),
        # System headers only: Bazel does not see that a source depends on them.
        "headers": attr.string_list(),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
    toolchains = ["@bazel_tools//tools/cpp:toolchain_type"],
)
