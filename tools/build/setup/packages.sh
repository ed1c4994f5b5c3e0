# shellcheck shell=bash
#
# The packages that a command line of tools/bazel needs.
#
# Each entry is a Debian package, and what shows its equivalent on another
# distribution: a header, a Python module (NAME.py), a file or a program. The
# second half is empty if other distributions can do without the package.

# What the programs of //tools are built from, besides the GCC of versions.sh.
program_packages=(
  bazel-bootstrap:
  bazel-rules-java:
  bazel-rules-proto:
  bazel-skylib:
  binutils:
  flatbuffers-compiler:flatc
  libabsl-dev:absl/base/config.h
  libboost-dev:boost/beast/http/parser.hpp
  libc6-dev:
  libcli11-dev:CLI/CLI.hpp
  libflatbuffers-dev:flatbuffers/flatbuffers.h
  libssl-dev:openssl/ssl.h
  libtomlplusplus-dev:toml++/toml.h
  libutf8proc-dev:utf8proc.h
  libxxhash-dev:xxhash.h
  libzstd-dev:zstd.h
  nlohmann-json3-dev:nlohmann/json.hpp
  zlib1g-dev:zlib.h
)

# What //tools:deb needs besides.
packaging_packages=(debhelper:)

# What //tools:release needs besides those.
release_packages=(
  busybox:busybox
  ca-certificates:/etc/ssl/certs/ca-certificates.crt
  default-jdk-headless:javac
  jq:jq
  python3-pip:pip.py
  python3-setuptools:setuptools.py
  python3-wheel:wheel.py
  tzdata:/usr/share/zoneinfo/UTC
)

# What the tests need besides.
test_packages=(
  curl:curl
  git:git
  golang-go:go
  iproute2:
  libbenchmark-dev:benchmark/benchmark.h
  libgmock-dev:gmock/gmock.h
  libgtest-dev:gtest/gtest.h
  librapidcheck-dev:rapidcheck.h
  make:make
  openssl:openssl
  pkgconf:pkg-config
  procps:pkill
  python3-gevent:gevent.py
  python3-pip:pip.py
  python3-setuptools:setuptools.py
  python3-wheel:wheel.py
  python3-yaml:yaml.py
  redis-server:redis-server
  tzdata:/usr/share/zoneinfo/UTC
)

# For --config=clang and --config=fuzz.
clang_packages=(clang-22:clang-22 libclang-rt-22-dev:)

# For --config=second_stage.
second_stage_packages=(
  checkstyle:checkstyle
  chromium:chromium
  chromium-driver:chromedriver
  clang-format-22:clang-format-22
  clang-tidy-22:clang-tidy-22
  flake8:flake8.py
  haproxy:/usr/sbin/haproxy
  junit5:/usr/share/java/junit-jupiter-api.jar
  libcpp-httplib-dev:httplib.h
  libcurator-recipes-java:/usr/share/java/curator-recipes.jar
  libmaven-compiler-plugin-java:/usr/share/maven-repo/org/apache/maven/plugins/maven-compiler-plugin
  libmaven-install-plugin-java:/usr/share/maven-repo/org/apache/maven/plugins/maven-install-plugin
  libnginx-mod-stream:/usr/sbin/nginx
  libzookeeper-java:/usr/share/java/zookeeper.jar
  maven:mvn
  mypy:mypy.py
  nginx:/usr/sbin/nginx
  postgresql:/usr/lib/postgresql
  prometheus:promtool
  python3-celery:celery.py
  python3-gunicorn:gunicorn.py
  python3-psycopg2:psycopg2.py
  python3-redis:redis.py
  python3-requests:requests.py
  python3-selenium:selenium.py
  python3-uvicorn:uvicorn.py
  shellcheck:shellcheck
  umoci:umoci
  uwsgi-plugin-python3:uwsgi
)

# needs_programs_only ARGUMENT...: whether the targets are programs that take
# nothing from test_packages.
needs_programs_only() {
  local argument targets=0
  for argument in "$@"; do
    case "${argument}" in
      --) break ;;
      //tools:demo | //tools:cachalot | //tools:time_lock | //tools:simulate | \
        //tools:bench | //tools:explore | //tools:install | //tools:deb | \
        //tools:release | //tools/release:cachalot | //:cachalot)
        targets=$((targets + 1)) ;;
      clean | help | info | shutdown | version) return 0 ;;
      --config*) return 1 ;;
      build | run | -*) ;;
      opt | dbg | fastbuild | [0-9]*) ;;  # what -c and -j say
      *) return 1 ;;
    esac
  done
  ((targets > 0))
}

# needed ARGUMENT...: prints the entries that this command line needs.
needed() {
  printf '%s\n' "${program_packages[@]}"
  if ! needs_programs_only "$@"; then
    printf '%s\n' "${packaging_packages[@]}" "${test_packages[@]}"
  elif builds_package "$@"; then
    printf '%s\n' "${packaging_packages[@]}"
  fi
  ! has_config second_stage "$@" || printf '%s\n' "${second_stage_packages[@]}"
  ! needs_node "$@" || printf '%s\n' "${release_packages[@]}"
  ! needs_clang "$@" || printf '%s\n' "${clang_packages[@]}"
}

# has_config PATTERN ARGUMENT...
has_config() {
  local line=" ${*:2} "
  [[ "${line%% -- *} " =~ \ --config[=\ ]($1)\  ]]
}

needs_clang() {
  has_config 'clang|fuzz' "$@"
}

# The second stage builds a release too.
needs_node() {
  has_config second_stage "$@" || [[ " $* " =~ \ /*tools:release\  ]]
}

# needs_debian ARGUMENT...: whether it needs more than environment.yml has.
needs_debian() {
  builds_package "$@" || needs_clang "$@" || has_config second_stage "$@"
}

builds_package() {
  local line=" $* "
  [[ "${line%% -- *} " =~ \ /*tools:(deb|release)\  ]]
}
