# Headers of libboost-dev.
cc_library(
    name = "beast",
    visibility = ["//visibility:public"],
)
