# What tools/bazel installs where it cannot install Debian's packages.
# Abseil and OpenSSL are the latest that can be installed beside the others.
channels:
  - conda-forge
  - nodefaults
dependencies:
  # For the programs and the library.
  - bazel=7
  - binutils
  - cli11=2
  - flatbuffers=25
  - gxx=16
  - libabseil=20260107
  - libboost-headers
  - libutf8proc
  - nlohmann_json=3
  - openssl=3
  - tomlplusplus=3
  - xxhash
  - zlib
  - zstd
  # For the tests.
  - benchmark
  - cmake=4.4
  - curl
  - gevent
  - git
  - gmock
  - go-nocgo
  - gtest
  - make
  - pip
  - pkg-config
  - procps-ng
  - python>=3.11
  - pyyaml
  - rapidcheck
  - redis-server
  - setuptools
  - tzdata
  - wheel
