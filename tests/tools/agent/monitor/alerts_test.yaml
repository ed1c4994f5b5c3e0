# For `promtool test rules`. Two agents report each job.
rule_files: [../../../../tools/agent/monitor/alerts.yaml]
tests:
  - name: one ready agent is enough, and agents that are down or not ready are an outage
    interval: 1m
    input_series:
      - series: up{job="cachalot", instance="a"}
        values: 1x4 0x30
      - series: cachalot_ready{job="cachalot", instance="a"}
        values: 1x4 stale
      - series: up{job="cachalot", instance="b"}
        values: 1x14 0x4 1x15
      - series: cachalot_ready{job="cachalot", instance="b"}
        values: 1x9 0x4 stale _x4 1x15
      - series: cachalot_ready{job="another-cluster", instance="c"}
        values: 1x35
    alert_rule_test:
      - {alertname: CachalotNoAgentReady, eval_time: 10m, exp_alerts: []}
      - alertname: CachalotNoAgentReady
        eval_time: 11m
        exp_alerts: &outage
          - exp_labels: {severity: critical, job: cachalot}
            exp_annotations:
              summary: No agent is ready to grant locks
              action: "Start the agents that are down. On the others, `cachalot status` names the cause."
      - {alertname: CachalotNoAgentReady, eval_time: 19m, exp_alerts: *outage}
      - {alertname: CachalotNoTargets, eval_time: 19m, exp_alerts: []}
      - {alertname: CachalotNoAgentReady, eval_time: 20m, exp_alerts: []}

  - name: an awaited order alerts once, with its command
    interval: 1m
    input_series:
      - series: cachalot_awaited_order{job="cachalot", instance="a", order="init", command="init"}
        values: 1x9 0x9
      - series: cachalot_problems{job="cachalot", instance="a"}
        values: 1x9 0x9
      - series: cachalot_awaited_order{job="cachalot", instance="b", order="dissolution", command="dissolve"}
        values: 1x19
    alert_rule_test:
      - {alertname: CachalotAwaitsOrder, eval_time: 0m, exp_alerts: []}
      - alertname: CachalotAwaitsOrder
        eval_time: 9m
        exp_alerts:
          - exp_labels: {severity: critical, job: cachalot, instance: a, order: init, command: init}
            exp_annotations:
              summary: "a waits for an operator, and grants no locks"
              action: "Read what `cachalot status` has found there. If no missing member or volume can return, run `cachalot init` where it says."
      - {alertname: CachalotProblem, eval_time: 9m, exp_alerts: []}
      - {alertname: CachalotAwaitsOrder, eval_time: 10m, exp_alerts: []}

  - name: a long wait and a long hold alert once, by the voter that reports the least
    interval: 1m
    input_series:
      - series: cachalot_lock_wait_seconds{job="cachalot", instance="a", key="db"}
        values: 60+60x19 stale
      - series: cachalot_lock_wait_seconds{job="cachalot", instance="b", key="db"}
        values: 60+60x14 30+60x4 stale
      - series: cachalot_lock_hold_seconds{job="cachalot", instance="a", key="db"}
        values: 21000+60x19 stale
    alert_rule_test:
      - {alertname: CachalotLongWait, eval_time: 9m, exp_alerts: []}
      - alertname: CachalotLongWait
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, job: cachalot, key: db}
            exp_annotations:
              summary: "A client has waited for a lock for over ten minutes: db"
              action: "`cachalot top` begins with that lock and its holder. If the holder hangs, end it, or run `cachalot release KEY --force`."
      - {alertname: CachalotLongWait, eval_time: 16m, exp_alerts: []}
      - {alertname: CachalotLongHold, eval_time: 9m, exp_alerts: []}
      - alertname: CachalotLongHold
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: info, job: cachalot, key: db}
            exp_annotations:
              summary: "A lock has been held for over six hours: db"
              action: "`cachalot locks` shows for how long each lock has been held. If the holder hangs, end it. If the hold is intended, adjust this rule."

  - name: an upgrade alerts in its last days, until it is held
    interval: 1m
    input_series:
      - series: cachalot_upgrade_finalizes_in_seconds{job="cachalot", instance="a"}
        values: 604800x9 200000x9 -1x9
      - series: cachalot_has_leader{job="cachalot", instance="a"}
        values: 1x29
    alert_rule_test:
      - {alertname: CachalotUpgradeFinalizesSoon, eval_time: 9m, exp_alerts: []}
      - alertname: CachalotUpgradeFinalizesSoon
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, job: cachalot}
            exp_annotations:
              summary: "The upgrade will be finalized within three days, and cannot be rolled back afterwards"
              action: "Run `cachalot upgrade hold` to keep the way back, or `cachalot upgrade finalize --yes`."
      - {alertname: CachalotUpgradeFinalizesSoon, eval_time: 29m, exp_alerts: []}

  - name: discovery loses one target, and then the last
    interval: 1m
    input_series:
      - series: up{job="cachalot", instance="a"}
        values: 1x4 stale
      - series: up{job="cachalot", instance="b"}
        values: 1x9 stale
      - series: up{job="node", instance="b"}
        values: 1x600
    alert_rule_test:
      - {alertname: CachalotNoTargets, eval_time: 10m, exp_alerts: []}
      - alertname: CachalotNoTargets
        eval_time: 10h
        exp_alerts:
          - exp_labels: {severity: critical, job: cachalot}
            exp_annotations:
              summary: Prometheus finds no agent, so no other alert can fire
              action: Check that the agents exist, and that the job named cachalot discovers them.

  - name: a split or a clone alerts if it lasts, and a merge does not
    interval: 1m
    input_series:
      - series: cachalot_other_clusters{job="cachalot", instance="a"}
        values: 0 1 0 1x5
      - series: cachalot_duplicate_members{job="cachalot", instance="a"}
        values: 0 1 0 1x5
    alert_rule_test:
      - {alertname: CachalotClustersMet, eval_time: 1m, exp_alerts: []}
      - {alertname: CachalotDuplicateMember, eval_time: 1m, exp_alerts: []}
      - alertname: CachalotClustersMet
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: cachalot, instance: a}
            exp_annotations:
              summary: a has met another cluster, and neither ends by itself
              action: Run `cachalot dissolve` at a member of the cluster that is to end. It first shows what would be lost.
      - alertname: CachalotDuplicateMember
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: cachalot, instance: a}
            exp_annotations:
              summary: a has found two processes with one identity
              action: "`cachalot status` there names the address. Stop the copy, and empty its data directory."

  - name: orphaned values alert until their file is removed, and a rejoining member does not
    interval: 1m
    input_series:
      - series: cachalot_orphaned_value_files{job="cachalot", instance="a"}
        values: 0 1 0 0 1x600 0x5
    alert_rule_test:
      - {alertname: CachalotValuesOrphaned, eval_time: 1m, exp_alerts: []}
      - alertname: CachalotValuesOrphaned
        eval_time: 10h
        exp_alerts:
          - exp_labels: {severity: critical, job: cachalot, instance: a}
            exp_annotations:
              summary: a has stored values that its cluster lacks
              action: "`cachalot status` there names the file. Restore what is needed, and then remove it."
      - {alertname: CachalotValuesOrphaned, eval_time: 10h6m, exp_alerts: []}

  - name: a refused crontab alerts once for all agents, until it is corrected
    interval: 1m
    input_series:
      - series: cachalot_cron_file_refused{job="cachalot", instance="a", runner_host="lock1", file="/etc/report"}
        values: 1x9 stale
      - series: cachalot_cron_file_refused{job="cachalot", instance="b", runner_host="lock1", file="/etc/report"}
        values: 1x9 stale
    alert_rule_test:
      - alertname: CachalotCrontabRefused
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: cachalot, runner_host: lock1, file: /etc/report}
            exp_annotations:
              summary: lock1 has refused the crontab /etc/report
              action: The log of cachalot-crontab on that host names the problem. Correct the file, and reload the unit.
      - {alertname: CachalotCrontabRefused, eval_time: 10m, exp_alerts: []}

  - name: a nightly job fails, and alerts until it succeeds
    interval: 1m
    input_series:
      - series: cachalot_cron_last_exit_code{job="cachalot", instance="a", cron_job="backup"}
        values: 0x4 3x59 0x30
      - series: cachalot_cron_last_exit_code{job="cachalot", instance="b", cron_job="backup"}
        values: 0x4 3x59 0x30
    alert_rule_test:
      - {alertname: CachalotJobFailed, eval_time: 4m, exp_alerts: []}
      - alertname: CachalotJobFailed
        eval_time: 60m
        exp_alerts: &failed
          - exp_labels: {severity: warning, job: cachalot, cron_job: backup}
            exp_annotations:
              summary: The scheduled job backup has failed
              action: "`cachalot jobs` names the host and the exit code. Correct the cause, then run `cachalot jobs trigger NAME`."
      - {alertname: CachalotJobFailed, eval_time: 70m, exp_alerts: []}

  - name: a frequent job fails between two scrapes, and is then retired
    interval: 1m
    input_series:
      - series: cachalot_cron_failures_total{job="cachalot", instance="a", cron_job="backup"}
        values: 0x4 1x3 stale
      - series: cachalot_cron_info{job="cachalot", instance="a", cron_job="backup"}
        values: 1x8 stale
    alert_rule_test:
      - {alertname: CachalotJobFailed, eval_time: 7m, exp_alerts: *failed}
      - {alertname: CachalotJobFailed, eval_time: 10m, exp_alerts: []}

  - name: a tick is missed only if no agent has seen it start
    interval: 1m
    input_series:
      - series: cachalot_cron_overdue_seconds{job="cachalot", instance="cut-off", cron_job="backup"}
        values: 0+60x20
      - series: cachalot_cron_overdue_seconds{job="cachalot", instance="b", cron_job="backup"}
        values: 0x9 0+60x10
    alert_rule_test:
      - {alertname: CachalotJobMissed, eval_time: 9m, exp_alerts: []}
      - alertname: CachalotJobMissed
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: warning, job: cachalot, cron_job: backup}
            exp_annotations:
              summary: The scheduled job backup has missed a tick
              action: "`cachalot jobs` shows whether it has no runner or is still running. If it is obsolete, run `cachalot jobs retire NAME`."

  - name: a run alerts while it overruns, unless an agent has seen it end
    interval: 1m
    input_series:
      - series: cachalot_cron_overrun_seconds{job="cachalot", instance="cut-off", cron_job="backup"}
        values: 0x4 60+60x15
      - series: cachalot_cron_overrun_seconds{job="cachalot", instance="b", cron_job="backup"}
        values: 0x4 60+60x4 0x10
    alert_rule_test:
      - {alertname: CachalotJobOverrunning, eval_time: 4m, exp_alerts: []}
      - alertname: CachalotJobOverrunning
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: cachalot, cron_job: backup}
            exp_annotations:
              summary: A run of the scheduled job backup takes longer than expected
              action: "`cachalot jobs` names its host. If it hangs, end it there, and give the job a --time-limit. If it is normal, set --alert-after."
      - {alertname: CachalotJobOverrunning, eval_time: 12m, exp_alerts: []}

  - name: a certificate for a day alerts only if it is not renewed
    interval: 1m
    input_series:
      - series: cachalot_certificate_end_time_seconds{job="cachalot", instance="a"}
        values: 86400x1440
      - series: cachalot_certificate_warning_time_seconds{job="cachalot", instance="a"}
        values: 77760x1440
    alert_rule_test:
      - {alertname: CachalotCertificateEnds, eval_time: 1h, exp_alerts: []}
      - {alertname: CachalotCertificateEnds, eval_time: 21h, exp_alerts: []}
      - alertname: CachalotCertificateEnds
        eval_time: 22h
        exp_alerts:
          - exp_labels: {severity: warning, job: cachalot, instance: a}
            exp_annotations:
              summary: a has a certificate that expires within two weeks
              action: Replace the files of --cert and --key. It needs no restart.
