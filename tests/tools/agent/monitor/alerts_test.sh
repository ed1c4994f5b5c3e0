#!/bin/bash
# Prometheus evaluates the alert rules on made-up series.
exec promtool test rules tests/tools/agent/monitor/alerts_test.yaml
