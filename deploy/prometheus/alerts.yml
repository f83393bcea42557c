# Prometheus alerting rules; see docs/operations/monitoring.md. They expect one scrape job per cluster, with "quorate" in
# its name. Each runbook_url is relative to the repository or the unpacked archive.
groups:
  - name: quorate-availability
    rules:
      - alert: QuorateClusterDown
        expr: max by (job) (up{job=~".*quorate.*"}) == 0 or absent(up{job=~".*quorate.*"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot scrape any Quorate member.
          runbook_url: docs/operations/runbook.md#members-are-down

      - alert: QuorateMemberDown
        expr: up{job=~".*quorate.*"} == 0 and on (job) max by (job) (up{job=~".*quorate.*"}) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}.
          runbook_url: docs/operations/runbook.md#members-are-down

      # Service discovery drops a pod that has no address, so it has no "up" series.
      - alert: QuorateMemberMissing
        expr: max by (job) (quorate_members) - count by (job) (up{job=~".*quorate.*"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The scrape targets of {{ $labels.job }} lack {{ $value }} of its members.
          runbook_url: docs/operations/runbook.md#members-are-down

      - alert: QuorateQuorumLost
        expr: max by (job) (quorate_raft_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} has a leader. Writes and linearizable reads fail.
          runbook_url: docs/operations/runbook.md#no-leader

      - alert: QuorateMemberPartitioned
        expr: quorate_raft_has_leader == 0 and on (job) max by (job) (quorate_raft_has_leader) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The cluster has a leader, but {{ $labels.instance }} cannot reach it.
          runbook_url: docs/operations/runbook.md#no-leader

      # If all members are old, none is at fault. One without a leader has the alert above.
      - alert: QuorateMemberBehind
        expr: |
          quorate_state_age_seconds > 10 and on (job) min by (job) (quorate_state_age_seconds) < 10
          unless max_over_time(quorate_raft_has_leader[1m]) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} trails the leader by up to {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/runbook.md#member-behind

      # A rolling restart of five members causes up to five elections.
      - alert: QuorateFrequentElections
        expr: max by (job) (changes(quorate_raft_term[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} had at least {{ $value }} elections in 15 minutes."
          runbook_url: docs/operations/runbook.md#frequent-elections

  # Several members report the same alarm, so these rules deduplicate them.
  - name: quorate-alarms
    rules:
      - alert: QuorateCriticalAlarm
        expr: max by (job, kind, member) (quorate_alarm{kind=~"nospace|diskfull|diskstall|corrupt|history"})
        labels: { severity: critical }
        annotations:
          summary: Member {{ $labels.member }} has the {{ $labels.kind }} alarm.
          runbook_url: docs/operations/runbook.md#alarm-{{ $labels.kind }}

      - alert: QuorateAlarm
        expr: max by (job, kind, member) (quorate_alarm{kind!~"nospace|diskfull|diskstall|corrupt|history"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.member }} has the {{ $labels.kind }} alarm.
          runbook_url: docs/operations/runbook.md#alarm-{{ $labels.kind }}

  - name: quorate-capacity
    rules:
      - alert: QuorateQuotaAlmostFull
        expr: max by (job) (quorate_data_bytes / quorate_quota_bytes) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} uses {{ $value | humanizePercentage }} of its memory quota."
          runbook_url: docs/operations/runbook.md#alarm-nospace

      - alert: QuorateDiskFillingUp
        expr: predict_linear(quorate_disk_free_bytes[1h], 4 * 3600) < quorate_disk_reserve_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within 4 hours at the current rate."
          runbook_url: docs/operations/runbook.md#alarm-disk

      - alert: QuorateOverloaded
        expr: sum without (cause) (rate(quorate_sheds_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps rejecting requests with OVERLOADED."
          runbook_url: docs/operations/runbook.md#overload

      - alert: QuorateCpuStarved
        expr: rate(quorate_cpu_wait_seconds_total[5m]) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits for a CPU {{ $value | humanizePercentage }} of the time."
          runbook_url: docs/operations/runbook.md#cpu-starvation

      # A starved member notices late that a write has completed, so only the disk's own time counts for it.
      - alert: QuorateSlowDisk
        expr: |
          histogram_quantile(0.99, rate(quorate_stage_seconds_bucket{stage="sync"}[5m])) > 0.5
          unless on (job, instance)
          (rate(quorate_cpu_wait_seconds_total[5m]) > 0.25 and avg_over_time(quorate_disk_sync_seconds[5m]) < 0.1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The 99th percentile of fsync latency on {{ $labels.instance }} is above 500 ms.
          runbook_url: docs/operations/runbook.md#slow-disk

      - alert: QuorateConnectionsAlmostFull
        expr: quorate_connections_room_used / quorate_connections_room > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its connection limit."
          runbook_url: docs/operations/runbook.md#connection-limit

  - name: quorate-maintenance
    rules:
      - alert: QuorateCertificateExpiring
        expr: quorate_certificate_expiry_timestamp_seconds{certificate!="client"} - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} has less than 30 days left.
          runbook_url: docs/operations/runbook.md#expiring-certificate

      # Members export only the client certificates and tokens that are in use, and expire soon or have expired.
      - alert: QuorateClientCertificateExpiring
        expr: min by (job, name) (quorate_certificate_expiry_timestamp_seconds{certificate="client"})
        labels: { severity: warning }
        annotations:
          summary: The client certificate of {{ $labels.name }} is in use, and its expiry is {{ $value | humanizeTimestamp }}.
          runbook_url: docs/operations/runbook.md#expiring-client-certificate

      - alert: QuorateTokenExpiring
        expr: max by (job, user, token) (quorate_token_expiry_timestamp_seconds)
        labels: { severity: warning }
        annotations:
          summary: Token {{ $labels.token }} of {{ $labels.user }} is in use, and its expiry is {{ $value | humanizeTimestamp }}.
          runbook_url: docs/operations/runbook.md#expiring-token

      # 7200 is twice the default of snapshots.every. The timestamp is 0 until the first backup, so the uptime counts too.
      - alert: QuorateBackupsStopped
        expr: time() - quorate_snapshot_timestamp_seconds > 7200 and time() - process_start_time_seconds > 7200
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The scheduled backup of {{ $labels.instance }} is overdue.
          runbook_url: docs/operations/runbook.md#overdue-backup

      - alert: QuorateAuditEntriesDropped
        expr: increase(quorate_audit_lost_lines_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has dropped audit log entries."
          runbook_url: docs/operations/runbook.md#dropped-audit-entries

      - alert: QuorateTenantQuotaNearlyFull
        expr: max by (job, scope, name, resource) (quorate_tenant_quota_used_ratio) >= 0.8
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.resource }} quota of {{ $labels.scope }} {{ $labels.name }} is nearly full.
          runbook_url: docs/operations/runbook.md#tenant-quota

      - alert: QuorateTenantQuotaExceeded
        expr: sum by (job, scope, name, resource) (increase(quorate_tenant_quota_rejections_total[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.resource }} quota of {{ $labels.scope }} {{ $labels.name }} is rejecting requests.
          runbook_url: docs/operations/runbook.md#tenant-quota

      - alert: QuorateReleaseRolledBack
        expr: sum by (job) (increase(quorate_release_decisions_total{decision="rolled_back"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Canary analysis has rolled back a release.
          runbook_url: docs/operations/runbook.md#release-problems

      - alert: QuorateReleaseStalled
        expr: max by (job, quorate_namespace) (quorate_releases_open{status=~"inconclusive|suspended|stalled"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A release in {{ $labels.quorate_namespace }} is not advancing, and its canaries may be failing.
          runbook_url: docs/operations/runbook.md#release-problems

      - alert: QuorateConfigRejected
        expr: sum by (job, quorate_namespace) (quorate_config_rejecting_consumers) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Consumers reject a document in {{ $labels.quorate_namespace }}.
          runbook_url: docs/operations/runbook.md#release-problems

      - alert: QuorateServiceUnhealthy
        expr: max by (job, quorate_namespace, quorate_service) (quorate_service_unhealthy_ratio) >= 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: At least a fifth of {{ $labels.quorate_namespace }}/{{ $labels.quorate_service }} is unhealthy.
          runbook_url: docs/operations/runbook.md#unhealthy-service

      # A failover ends self-preservation, so a service whose instances have expired has no unhealthy ones left.
      - alert: QuorateServiceInFailover
        expr: max by (job) (quorate_services_in_failover) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A service has too few healthy local instances, so another region serves its consumers.
          runbook_url: docs/operations/runbook.md#service-in-failover

      # An evacuation is planned, so it causes an alert only once it may have been forgotten.
      - alert: QuorateEvacuationOld
        expr: time() - min by (job) (quorate_condition_start_timestamp_seconds{kind="evacuation"}) > 86400
        labels: { severity: warning }
        annotations:
          summary: Services have been evacuated to another region for {{ $value | humanizeDuration }}.
          runbook_url: docs/operations/runbook.md#old-evacuation

  - name: quorate-kubernetes-sync
    rules:
      # Exported instances expire after 10 minutes without a renewal, so this must fire well before.
      - alert: QuorateSyncStalled
        expr: >-
          max by (job) (quorate_sync_lease_renewal_age_seconds) > 120
          or max by (job) (quorate_sync_active) == 0
          or (max by (job) (max_over_time(quorate_sync_active[1h])) unless max by (job) (quorate_sync_active))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The Kubernetes sync {{ $labels.job }} is not renewing its instances, which will expire.
          runbook_url: docs/operations/runbook.md#kubernetes-sync

      # The liveness probe ignores outages, and a standby's outage stalls nothing.
      - alert: QuorateSyncDisconnected
        expr: quorate_sync_unreachable_seconds > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The replica {{ $labels.instance }} of the Kubernetes sync {{ $labels.job }} cannot reach {{ $labels.target }}.
          runbook_url: docs/operations/runbook.md#kubernetes-sync

      - alert: QuorateSyncProblem
        expr: max by (job) (quorate_sync_problems) > 0 or max by (job) (quorate_sync_watch_failure_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The Kubernetes sync {{ $labels.job }} cannot keep some objects in sync.
          runbook_url: docs/operations/runbook.md#kubernetes-sync

  # These expect one scrape job per region sync, without "quorate" in its name.
  - name: quorate-region-sync
    rules:
      # Only the active replica renews the remote instances, so a standby's contact does not count.
      - alert: QuorateRegionSyncStalled
        expr: >-
          time() - max by (job) (quorate_region_sync_last_contact_timestamp_seconds and quorate_region_sync_active == 1) > 60
          or max by (job) (quorate_region_sync_active) == 0
          or (max by (job) (max_over_time(quorate_region_sync_active[1h])) unless max by (job) (quorate_region_sync_active))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The region sync {{ $labels.job }} has lost its source or has no active replica, so no service can fail over.
          runbook_url: docs/operations/runbook.md#region-sync

      - alert: QuorateRegionSyncDisconnected
        expr: quorate_region_sync_unreachable_seconds > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The replica {{ $labels.instance }} of the region sync {{ $labels.job }} cannot reach the {{ $labels.target }} cluster.
          runbook_url: docs/operations/runbook.md#region-sync

      - alert: QuorateRegionSyncProblem
        expr: max by (job) (quorate_region_sync_problems) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The region sync {{ $labels.job }} lacks a permission, or cannot keep some services in sync.
          runbook_url: docs/operations/runbook.md#region-sync
