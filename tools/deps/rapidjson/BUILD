# Headers of rapidjson-dev.
cc_library(
    name = "rapidjson",
    visibility = ["//visibility:public"],
)
