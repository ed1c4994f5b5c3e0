"""The releases that have a folder of fixtures."""

import pathlib

FOLDER = pathlib.Path(__file__).parent


def version(release):
    return [int(number) for number in release.name.split(".")]


def all_releases():
    """Their folders, oldest first."""
    return sorted(FOLDER.glob("[0-9]*"), key=version)


def additions(lines, fixture, release):
    """Those of `lines` that no release before `release` has in `fixture`."""
    older = [each / fixture for each in all_releases() if version(each) < version(release)]
    return set(lines).difference(*(f.read_text().splitlines() for f in older if f.exists()))
