"""The tags of a test that second_stage.sh runs, and //... leaves out."""

SECOND_STAGE = ["manual", "second_stage"]
