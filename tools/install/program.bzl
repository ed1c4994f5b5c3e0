"""The `cachalot` program, as it is copied to other machines."""

load(":objects.bzl", "hot_objects")

def program(name, archives = [], **kwargs):
    """Links in the libraries that other machines lack, or have in other versions.

    Those are the runtime of GCC 16, and utf8proc. A toolchain that is not
    Debian's keeps its shared libraries.

    Args:
      name: of the program.
      archives: further libraries to link in, such as "ssl".
      **kwargs: as for cc_binary.
    """
    hot_objects(name = name + "_hot_objects", library = "//tools/cli:cachalot_main", tags = ["manual"])
    native.cc_binary(
        name = name,
        srcs = select({
            "//tools/build:opt": [name + "_hot_objects"],
            "//conditions:default": [],
        }),
        # The archives come first, so the shared libraries that follow are not needed.
        linkopts = select({
            "//tools/build:not_debian": [],
            "//conditions:default": ["-l:lib%s.a" % archive for archive in archives + ["utf8proc"]] + [
                "-Wl,--whole-archive,-l:libstdc++.a,--no-whole-archive",
                "-static-libgcc",
                "-Wl,--strip-debug",  # which is 20 MB in that archive
            ],
        }) + ["-Wl,--as-needed,--gc-sections"],
        deps = ["//tools/cli:cachalot_main"],
        **kwargs
    )
