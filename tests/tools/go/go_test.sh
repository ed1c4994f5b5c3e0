#!/bin/bash
#
# Tests the Go package with Debian's Go, offline. Arguments go to
# `go test`. Outside Bazel, from the top of the tree, with the race detector:
#
#   CACHALOT_PROGRAM=$PWD/bazel-bin/tools/cachalot CGO_ENABLED=1 tests/tools/go/go_test.sh -race

set -euo pipefail

scratch="$(mktemp -d "${TEST_TMPDIR:-/tmp}/go.XXXXXX")"
trap 'rm -rf "${scratch}"' EXIT
export CACHALOT_PROGRAM="${CACHALOT_PROGRAM:-${PWD}/tools/cachalot}"
export CGO_ENABLED="${CGO_ENABLED:-0}" GOCACHE="${scratch}/cache" GOPATH="${scratch}/path"
export GOENV=off GOFLAGS=-buildvcs=false GOPROXY=off TMPDIR="${scratch}"

# For the second stage.
if [[ "${1:-}" == --lint ]]; then
  service=tools/examples/service/service.go
  unformatted="$(gofmt -l tools/go tools/dev/benchmark/load tests/tools/go "${service}")"
  if [[ -n "${unformatted}" ]]; then
    echo "Run gofmt -w on: ${unformatted}"
    exit 1
  fi
  (cd tools/dev/benchmark/load && go vet .)
  cd tests/tools/go
  go vet example.com/cachalot/...
  go vet "../../../${service}"
  for system in darwin windows; do
    GOOS="${system}" go vet example.com/cachalot example.com/cachalot/examples/...
  done
  exit
fi
cd tests/tools/go
[[ ! -e go_cache.tar ]] || tar -xf go_cache.tar -C "${scratch}"
# The tests mostly wait.
go test -vet=off -parallel=8 -timeout=280s "$@" .
