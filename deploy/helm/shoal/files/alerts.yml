# Alerts for a shoal cluster. They expect a scrape job called "shoal" that asks every node's --http address for /metrics:
#
#   scrape_configs:
#     - job_name: shoal
#       static_configs: [{targets: ["10.0.0.1:9121", "10.0.0.2:9121", "10.0.0.3:9121"]}]
#   rule_files: [alerts.yml]
#
# docs/monitoring.md says what to do about each. The Helm chart's files/alerts.yml is generated from
# deploy/prometheus/alerts.yml by `go test ./test/deploy -update`.
groups:
  - name: shoal
    rules:
      # Clients are affected.
      - alert: ShoalRefusesOperations
        expr: sum by (kind) (rate(shoal_error_replies_by_kind_total{kind=~"NOREPLICAS|CLUSTERDOWN|UNCERTAIN|MISCONF|OOM"}[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Clients receive {{ $labels.kind }} errors"
          description: "{{ $value | humanize }} operations a second fail: too few replicas are reachable or have free space."
      - alert: ShoalSlow
        expr: histogram_quantile(0.99, sum by (instance, class, le) (rate(shoal_command_duration_seconds_bucket{class=~"read|write"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 {{ $labels.class }} latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
      - alert: ShoalStrongNoLeader
        expr: max by (job, database) (shoal_strong_serving) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Strong database {{ $labels.database }} of {{ $labels.job }} has no leader: it refuses clients"
          description: "A majority of its replicas must be up and connected. `shoal strong status` names them."
      - alert: ShoalStrongElections
        expr: max by (job, database) (delta(shoal_strong_term[15m])) > 10
        labels: {severity: warning}
        annotations:
          summary: "Strong database {{ $labels.database }} of {{ $labels.job }} had {{ $value | humanize }} elections in 15 minutes"
          description: "Clients wait during each one. Look for packet loss, a lack of CPU, or a node that keeps restarting."
      - alert: ShoalStrongSwitchStuck
        expr: max by (job, database) (shoal_strong_switching) == 1
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "Database {{ $labels.database }} of {{ $labels.job }} has been changing its mode for 15 minutes: it refuses clients"
          description: "`shoal strong status` shows how far the copy is, and what it waits for."

      # Data is lost.
      - alert: ShoalPartitionsLost
        expr: shoal_ring_partitions_lost > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} partitions that lost every replica"
          description: "These partitions started again empty, and their earlier keys are gone. Restore them from a backup."

      # The cluster is less safe than it should be.
      - alert: ShoalNodeDown
        expr: up{job="shoal"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down, or Prometheus cannot scrape it"
      - alert: ShoalMemberUnreachable
        expr: shoal_ring_live < shoal_ring_members
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can reach only {{ $value }} of the cluster members"
      - alert: ShoalReplicasNotWhole
        expr: shoal_ring_replicas_whole < shoal_ring_replicas
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has replicas that are not in sync"
      - alert: ShoalStrongNoRedundancy
        expr: max by (job, database) (shoal_strong_failures_tolerated and on (job, instance) (shoal_ring_members > 2 and shoal_ring_n > 2)) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Strong database {{ $labels.database }} of {{ $labels.job }} stops if one more replica fails"
          description: "Start or replace the node that is away. `shoal strong status` names the replicas."
      - alert: ShoalSiteLag
        expr: max by (job, site) (shoal_site_lag_seconds) > 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Writes of site {{ $labels.site }} of {{ $labels.job }} have not reached another site for {{ $value | humanizeDuration }}"
          description: "They are lost if that site is lost now. `shoal site status` shows whether the link is down or too slow."
      - alert: ShoalSiteLogHalfFull
        expr: shoal_sites_log_kept_bytes / shoal_sites_log_max_bytes > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of --log-max for writes that an owner lacks"
          description: "Beyond the limit, a site that is cut off needs a full sync. Restore the link, or raise --log-max."
      - alert: ShoalHintsStay
        expr: shoal_repair_hints_waiting > 0 and shoal_ring_live == shoal_ring_members
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver {{ $value }} hints (writes kept for other nodes), although all members are reachable"
      - alert: ShoalComparedLate
        expr: shoal_repair_compare_age_seconds > 3 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not completed an anti-entropy comparison for {{ $value | humanizeDuration }}"
      - alert: ShoalBackupOld
        expr: min by (job) (shoal_last_backup_age_seconds >= 0) > 30 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The last good backup of {{ $labels.job }} began {{ $value | humanizeDuration }} ago"
          description: "Read the log of the job that runs `shoal backup`. This limit suits daily backups."
      - alert: ShoalNoBackup
        expr: count by (job) (shoal_last_backup_age_seconds < 0 and time() - process_start_time_seconds > 2 * 86400)
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }} has run for two days without any backup"
          description: "Schedule `shoal backup`, or remove this alert if the data needs none."
      - alert: ShoalSettingsDiffer
        expr: shoal_settings_differ > 0
        for: 15m # settings differ during every rollout that changes them
        labels: {severity: warning}
        annotations:
          summary: "R, W, strict or the maxmemory policy of {{ $labels.instance }} differs from another node's"
          description: "Guarantees depend on the node that a client reaches. `shoal ring status` shows the differences."
      - alert: ShoalConflictsStay
        expr: sum by (job) (shoal_conflicts_keys) > 0
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "{{ $value }} keys of {{ $labels.job }} are in conflict: reads show only one of their values"
          description: "Resolve them with `shoal conflicts resolve`, or set a merge policy."
      - alert: ShoalMergePolicyFails
        expr: increase(shoal_conflicts_policy_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A merge policy fails on {{ $labels.instance }}: the keys keep their siblings"
          description: "The node's log names the function, a key and the error."
      - alert: ShoalScriptsRefused
        expr: increase(shoal_scripts_crossslot_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Scripts get CROSSSLOT on {{ $labels.instance }}: an application may run without its locks or limits"
          description: "The node's log names a client. Point it at one of databases 1 to 15, with /1 at the end of its URL."

      # A node needs an operator.
      - alert: ShoalDiskFull
        expr: shoal_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: it refuses writes"
      - alert: ShoalDiskStalled
        expr: shoal_disk_stalled == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} does not finish its fsyncs: its recent writes are not durable"
      - alert: ShoalClockOff
        expr: shoal_ring_clock_off == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is skewed: other nodes coordinate its requests"
      - alert: ShoalCertificateEnds
        expr: shoal_tls_certificate_not_after_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
      - alert: ShoalMemoryShort
        expr: shoal_used_memory_rss_bytes / shoal_system_memory_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its machine's memory"
      - alert: ShoalClientsNearLimit
        expr: shoal_connected_clients / shoal_maxclients > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of maxclients"
      - alert: ShoalDisplaced
        expr: shoal_ring_displaced == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses all operations: see its log for the cause"
      - alert: ShoalDamagedData
        expr: increase(shoal_unreadable_rows_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found corrupt data and repairs it from other replicas: check its disk and memory"

      # Bugs in shoal.
      - alert: ShoalBug
        expr: shoal_alarms_two_values_total > 0 or increase(shoal_command_panics_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} violated an invariant or panicked: please report it with the log"
