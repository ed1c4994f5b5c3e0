"""Headers under the names by which embedders include them."""

def _public_headers_impl(ctx):
    outputs = []
    for source in ctx.files.srcs:
        folder, _, name = source.short_path.split("/")[-3:]

        # io/ and tools/ are how the library is built; engine/ is a word of its own.
        path = "cachalot/" + ("engine/" if folder == "engine" else "") + name
        output = ctx.actions.declare_file(path)
        ctx.actions.run_shell(
            inputs = [source],
            outputs = [output],
            command = "sed -E -e '%s' -e '%s' -e '%s' -e '%s' \"$1\" > \"$2\"" % (
                's|^#include "io/[a-z]+/|#include "cachalot/|',
                's|^#include "engine/[a-z]+/|#include "cachalot/engine/|',
                # An embedder's own io/log.h may well have this guard, too.
                "s/^(#ifndef|#define|#endif  \\/\\/) (IO|ENGINE|TOOLS)_[A-Z]+_([A-Z_]+_H_)$/\\1 CACHALOT_\\2_\\3/",
                # Whichever C++ header comes first refuses an older compiler.
                "" if name in ["cachalot.h", "toolchain.h"] else
                's|^#define [A-Z_]+_H_$|&\\n#include "cachalot/engine/toolchain.h"|',
            ),
            arguments = [source.path, output.path],
            mnemonic = "PublicHeader",
        )
        outputs.append(output)
    return DefaultInfo(
        files = depset(outputs),
        runfiles = ctx.runfiles(files = outputs),
    )

public_headers = rule(
    implementation = _public_headers_impl,
    attrs = {
        "srcs": attr.label_list(
            allow_files = [".h"],
            doc = "Headers of the folders of //io, //engine and //tools.",
        ),
    },
    doc = "Copies \"io/ROOM/x.h\" to \"cachalot/x.h\" and \"engine/ROOM/x.h\" to \"cachalot/engine/x.h\".",
)
