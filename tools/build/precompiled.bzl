"""Precompiled headers for g++."""

load("@bazel_tools//tools/cpp:toolchain_utils.bzl", "find_cpp_toolchain")

# Lets g++ grow to 512 MiB before it collects garbage.
_RARE_COLLECTION = "--param=ggc-min-heapsize=524288"

def _precompile(ctx, toolchain, header, copts):
    features = cc_common.configure_features(ctx = ctx, cc_toolchain = toolchain)
    variables = cc_common.create_compile_variables(
        cc_toolchain = toolchain,
        feature_configuration = features,
        user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + copts,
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
    copts = ctx.attr.copts
    if "clang" in toolchain.compiler_executable:
        # The other options tune g++, and clang's -Og is its -O1.
        copts = ["-O0" if copt == "-Og" else copt for copt in copts if copt.startswith("-O") or copt == "-fno-exceptions"]
    elif ctx.label.workspace_name:
        # The toolchain is unknown, and the program may catch what a shared inline function throws.
        copts = [copt for copt in copts if copt != "-fno-exceptions" and not copt.startswith("-m")]
    else:
        copts = [copt for copt in copts if toolchain.cpu == "k8" or not copt.startswith("-m")]
        header = ctx.actions.declare_file(ctx.label.name + "_precompiled.h")
        ctx.actions.write(header, "".join(["#include <%s>\n" % name for name in ctx.attr.headers]))
        files = [header, _precompile(ctx, toolchain, header, copts)]
        copts = copts + [_RARE_COLLECTION, "-include", header.path]
    return [
        CcInfo(compilation_context = cc_common.create_compilation_context(headers = depset(files))),
        platform_common.TemplateVariableInfo({"PRECOMPILED": " ".join(copts)}),
    ]

# A target that has this rule in `deps` and `toolchains` gets `copts` and the
# headers with the compiler option $(PRECOMPILED). If its other options differ
# too much, g++ parses the headers as usual. Options that begin with -m apply
# only to g++ on x86-64.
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
