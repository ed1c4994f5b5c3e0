"""The command line and the working folder, which the test and the benchmark share."""

import argparse
import contextlib
import os
import pathlib
import shutil
import tempfile


def parser(description, deployments):
    names = [deployment.name for deployment in deployments]
    result = argparse.ArgumentParser(description=description)
    result.add_argument("--only", action="append", choices=names, help="may be repeated")
    result.add_argument(
        "--prefix", type=lambda path: pathlib.Path(path).resolve(),
        help="outside Bazel, an installation of this checkout",
    )
    return result


def chosen(options, deployments):
    return [each for each in deployments if not options.only or each.name in options.only]


def program(options):
    if options.prefix is not None:
        return options.prefix / "bin/cachalot"
    if not os.path.exists(path := os.environ.get("CACHALOT_PROGRAM", "tools/cachalot")):
        raise SystemExit("outside Bazel, name an installation of this checkout with --prefix")
    return pathlib.Path(path).resolve()


@contextlib.contextmanager
def working_folder():
    """It is kept after a failure. TEST_TMPDIR is too long for the path of a socket."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="services.", dir="/tmp"))
    try:
        yield folder
    except BaseException:
        if outputs := os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR"):
            for log in folder.glob("*/*.log"):
                shutil.copy(log, f"{outputs}/{log.parent.name}-{log.name}")
            shutil.rmtree(folder)
        else:
            print(f"the logs are in {folder}")
        raise
    shutil.rmtree(folder)
