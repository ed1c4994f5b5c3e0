# The web page of an agent.

genrule(
    name = "assets_source",
    srcs = [
        "page.css",
        "page.html",
        "page.js",
    ],
    outs = ["assets.cc"],
    cmd = """
      { echo '#include "tools/agent/monitor/page/assets.h"'
        for file in $(SRCS); do
          kind="$${file##*.}"
          printf 'const char cachalot::tools::kOverview%s[] = R"~~~(' "$${kind^}"
          cat "$$file"
          echo ')~~~";'
        done; } > $@
    """,
)

cc_library(
    name = "assets",
    srcs = ["assets.cc"],
    hdrs = ["assets.h"],
    visibility = ["//tools/cli:__subpackages__"],
)
