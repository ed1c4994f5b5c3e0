load("//tools/build:room.bzl", "room")

# Writes one self-contained HTML page that shows a run.

# In the order in which the page runs them.
SCRIPTS = [
    "run.js",
    "filter.js",
    "view.js",
    "layout.js",
    "arrows.js",
    "painter.js",
    "locks.js",
    "messages.js",
    "notes.js",
    "lanes.js",
    "overview.js",
    "story.js",
    "panel.js",
    "pointer.js",
    "page.js",
]

# The files as text in the program.
genrule(
    name = "assets_source",
    srcs = [
        "page.css",
        "page.html",
    ] + SCRIPTS,
    outs = ["assets.cc"],
    cmd = """
      text() { echo 'R"~~~(' && cat "$$1" && echo ')~~~"'; }
      { echo '#include "sim/report/page/assets.h"'
        echo 'namespace cachalot::sim {'
        echo 'const char kPageHtml[] =' && text $(location page.html) && echo ';'
        echo 'const char kPageCss[] =' && text $(location page.css) && echo ';'
        echo 'const char* const kPageScripts[] = {'
        for script in %s; do text "$$script" && echo ','; done
        echo 'nullptr};'
        echo '}'; } > $@
    """ % " ".join(["$(location %s)" % script for script in SCRIPTS]),
)

room(
    name = "page",
    srcs = [
        "assets.cc",
        "data.cc",
        "overlaps.cc",
        "page.cc",
    ],
    deps = [
        "//engine/types",
        "//sim/report:record",
        "//sim/world:describe",
        "@nlohmann_json//:json",
    ],
)
