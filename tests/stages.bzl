"""Tags that say when a test runs."""

# second_stage.sh runs it, and //... leaves it out.
SECOND_STAGE = ["manual", "second_stage"]

# It keeps short leases in dozens of processes, which a share of one core cannot.
ALONE = ["exclusive"]
