# Rules for Prometheus. They assume that one cluster is one job, named cachalot.
groups:
  - name: cachalot
    rules:
      - alert: CachalotAgentDown
        expr: cachalot_up == 0 or up{job="cachalot"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down or not responding"
          action: "Start it. Its log says why it ended."
      - alert: CachalotNoAgentReady
        expr: group by (job) (up{job="cachalot"}) unless on (job) cachalot_ready == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No agent is ready to grant locks"
          action: "Start the agents that are down. On the others, `cachalot status` names the cause."
      - alert: CachalotNoTargets
        expr: absent(up{job="cachalot"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus finds no agent, so no other alert can fire"
          action: "Check that the agents exist, and that the job named cachalot discovers them."
      - alert: CachalotNoLeader
        expr: cachalot_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader and cannot acquire locks"
          action: "Run `cachalot status` there, and start or reconnect the voters that it names."
      - alert: CachalotNoProgress
        expr: cachalot_unanswered_seconds > 0 and cachalot_has_leader == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a leader, but its requests get no answer"
          action: "Run `cachalot status` there; it names the cause."
      - alert: CachalotNoSpareVoter
        expr: cachalot_is_leader == 1 and cachalot_deaths_survived == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} leads a cluster that cannot tolerate another voter failure"
          action: "Run `cachalot status` there. Start the voters that are missing, or repair the disks that it names."
      - alert: CachalotZoneLossNotTolerated
        # A cluster in one zone has no choice.
        expr: >-
          cachalot_zone_loss_tolerated == 0
          and on (job, instance) cachalot_is_leader == 1
          and on (job, instance) count by (job, instance) (cachalot_zone_loss_tolerated) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster led by {{ $labels.instance }} stops if zone {{ $labels.failure_zone }} fails"
          action: "Run `cachalot members --all`. Start the missing agents, or add agents until three zones have one."
      - alert: CachalotTwoClusters
        expr: sum by (job) (cachalot_is_leader) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Two clusters grant the same locks"
          action: "Repair the network between them; `cachalot status` then names both. Check what the locks protect."
      - alert: CachalotClustersMet
        expr: cachalot_other_clusters > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has met another cluster, and neither ends by itself"
          action: "Run `cachalot dissolve` at a member of the cluster that is to end. It first shows what would be lost."
      - alert: CachalotAwaitsOrder
        # CachalotClustersMet reports the wait for a dissolution.
        expr: cachalot_awaited_order{order!="dissolution"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} waits for an operator, and grants no locks"
          action: "Read what `cachalot status` has found there. If no missing member or volume can return, run `cachalot {{ $labels.command }}` where it says."
      - alert: CachalotDuplicateMember
        expr: cachalot_duplicate_members > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found two processes with one identity"
          action: "`cachalot status` there names the address. Stop the copy, and empty its data directory."
      - alert: CachalotValuesOrphaned
        expr: cachalot_orphaned_value_files > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has stored values that its cluster lacks"
          action: "`cachalot status` there names the file. Restore what is needed, and then remove it."
      - alert: CachalotProblem
        # An awaited order is one of the problems, and has an alert of its own.
        expr: cachalot_problems > 0 unless on (job, instance) (cachalot_awaited_order == 1 and on (job, instance) cachalot_problems == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a problem with an address, a link, a file, a certificate, a rule, a zone, a disk or elections"
          action: "Run `cachalot status` there, which says what to do."
      - alert: CachalotUpgradeFinalizesSoon
        # Three days outlast a weekend.
        expr: min by (job) (cachalot_upgrade_finalizes_in_seconds >= 0 and cachalot_has_leader == 1) < 3 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The upgrade will be finalized within three days, and cannot be rolled back afterwards"
          action: "Run `cachalot upgrade hold` to keep the way back, or `cachalot upgrade finalize --yes`."
      - alert: CachalotManyElections
        expr: increase(cachalot_elections_started_total{reason="no_leader"}[10m]) > 3
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is starting elections frequently"
          action: "Look for a slow disk, a busy processor or a link that flaps; `cachalot status` shows the round trip."
      - alert: CachalotLocksLost
        expr: increase(cachalot_locks_lost_total[10m]) > 0
        for: 0m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} had locks that expired or were revoked"
          action: "The logs have them as lock_lost and lock_revoked. Run `cachalot why KEY`."
      - alert: CachalotLongWait
        # Every voter reports every lock. Exclude a key with {key!~"PATTERN"}.
        # Agents with --no-page report only the longest, and not its key.
        expr: min by (job, key) (cachalot_lock_wait_seconds) > 600
        labels: {severity: warning}
        annotations:
          summary: "A client has waited for a lock for over ten minutes{{ with $labels.key }}: {{ . }}{{ end }}"
          action: "`cachalot top` begins with that lock and its holder. If the holder hangs, end it, or run `cachalot release KEY --force`."
      - alert: CachalotLongHold
        expr: min by (job, key) (cachalot_lock_hold_seconds) > 6 * 3600
        labels: {severity: info}
        annotations:
          summary: "A lock has been held for over six hours{{ with $labels.key }}: {{ . }}{{ end }}"
          action: "`cachalot locks` shows for how long each lock has been held. If the holder hangs, end it. If the hold is intended, adjust this rule."
      - alert: CachalotJobFailed
        # Every agent reports every job.
        expr: >-
          min by (job, cron_job) (cachalot_cron_last_exit_code != bool 0) == 1
          or max by (job, cron_job) (increase(cachalot_cron_failures_total[10m])) > 0
          and on (job, cron_job) cachalot_cron_info
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The scheduled job {{ $labels.cron_job }} has failed"
          action: "`cachalot jobs` names the host and the exit code. Correct the cause, then run `cachalot jobs trigger NAME`."
      - alert: CachalotJobMissed
        expr: min by (job, cron_job) (cachalot_cron_overdue_seconds) > 60
        labels: {severity: warning}
        annotations:
          summary: "The scheduled job {{ $labels.cron_job }} has missed a tick"
          action: "`cachalot jobs` shows whether it has no runner or is still running. If it is obsolete, run `cachalot jobs retire NAME`."
      - alert: CachalotJobOverrunning
        expr: min by (job, cron_job) (cachalot_cron_overrun_seconds) > 0
        labels: {severity: warning}
        annotations:
          summary: "A run of the scheduled job {{ $labels.cron_job }} takes longer than expected"
          action: "`cachalot jobs` names its host. If it hangs, end it there, and give the job a --time-limit. If it is normal, set --alert-after."
      - alert: CachalotCrontabRefused
        expr: max by (job, runner_host, file) (cachalot_cron_file_refused) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.runner_host }} has refused the crontab {{ $labels.file }}"
          action: "The log of cachalot-crontab on that host names the problem. Correct the file, and reload the unit."
      - alert: CachalotJobsUnreadable
        expr: max by (job) (cachalot_cron_up) == 0
        for: 10m
        labels: {severity: info}
        annotations:
          summary: "No agent can read the scheduled jobs, so their alerts cannot fire"
          action: "Give the agents' user the right to read cron/* in the access file."
      - alert: CachalotLittleSlack
        expr: increase(cachalot_session_slack_seconds_bucket{le=~"1(.0)?"}[10m]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has renewed its session with less than a second left"
          action: "Find what delays the way to the leader, or raise --session-ttl."
      - alert: CachalotClockDrift
        expr: abs(cachalot_clock_drift_ratio) > 0.0005
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has a clock whose rate differs from the leader's"
          action: "Repair its clock source, or the leader's if all followers say so; else raise --clock-error at all agents."
      - alert: CachalotSlowDisk
        expr: rate(cachalot_saving_seconds_total[5m]) / rate(cachalot_saves_total[5m]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes more than 50 ms to write to disk"
          action: "Move its --data-dir to a faster disk. If it leads, run `cachalot transfer-leader`."
      - alert: CachalotLimitNear
        expr: cachalot_limit_used / cachalot_limit_max > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near its limit of {{ $labels.limit }}"
          action: "Run `cachalot locks` to find who takes so much."
      - alert: CachalotDescriptorsShort
        expr: process_open_fds / process_max_fds > 0.8 and cachalot_up
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors"
          action: "Raise LimitNOFILE."
      - alert: CachalotRefusesClients
        expr: increase(cachalot_clients_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is refusing clients"
          action: "Read its log. If it is full, raise LimitNOFILE."
      - alert: CachalotCertificateEnds
        # A short-lived certificate always ends within two weeks.
        expr: >-
          cachalot_certificate_end_time_seconds - time() < 14 * 86400
          unless cachalot_certificate_warning_time_seconds > time()
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within two weeks"
          action: "Replace the files of --cert and --key. It needs no restart."
      - alert: CachalotStrangers
        expr: rate(cachalot_dropped_total{reason=~"without_key|impersonations"}[5m]) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is repeatedly refusing a peer or a client"
          action: "Its log has the address as stranger_refused. Repair that member, or close the port to it."
