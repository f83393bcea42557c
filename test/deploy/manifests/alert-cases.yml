# Unit tests for "promtool test rules". Each asserts the complete set of firing alerts.
rule_files: [../../../deploy/prometheus/alerts.yml]
evaluation_interval: 1m
tests:
  - name: no scrape job
    interval: 1m
    promql_expr_test:
      - expr: &firing sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="QuorateClusterDown", severity="critical"}', value: 1 }

  - name: all members down, and an unrelated job
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 0x10 }
      - { series: 'up{job="quorate", instance="n2"}', values: 0x10 }
      - { series: 'up{job="web", instance="w"}', values: 0x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="QuorateClusterDown", severity="critical", job="quorate"}', value: 1 }

  - name: a restart, then an outage of one member
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'up{job="quorate", instance="n2"}', values: 1 0 0 1 0x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", severity="warning", job="quorate", instance="n2"}', value: 1 }

  - name: a member disappears from service discovery
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'up{job="quorate", instance="n2"}', values: 1x20 }
      - { series: 'up{job="quorate", instance="n3"}', values: 1x5 stale }
      - { series: 'quorate_members{job="quorate", instance="n1"}', values: 3x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="QuorateMemberMissing", severity="warning", job="quorate"}', value: 1 }

  - name: an election, a partition, then quorum loss
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_raft_has_leader{job="quorate", instance="n1"}', values: 1 0 1 1 0x20 }
      - { series: 'quorate_raft_has_leader{job="quorate", instance="n2"}', values: 1 0 1x7 0x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="QuorateMemberPartitioned", severity="warning", job="quorate", instance="n1"}', value: 1 }
      - expr: *firing
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="QuorateQuorumLost", severity="critical", job="quorate"}', value: 1 }

  - name: a member trails, then all are slow, then one is partitioned
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_state_age_seconds{job="quorate", instance="n1"}', values: 1 30 1 30x4 30x5 30x9 }
      - { series: 'quorate_state_age_seconds{job="quorate", instance="n2"}', values: 1x7 30x5 1x9 }
      - { series: 'quorate_raft_has_leader{job="quorate", instance="n1"}', values: 1x13 0x9 }
      - { series: 'quorate_raft_has_leader{job="quorate", instance="n2"}', values: 1x23 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="QuorateMemberBehind", severity="warning", job="quorate", instance="n1"}', value: 1 }
      - expr: *firing
        eval_time: 12m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QuorateMemberPartitioned", severity="warning", job="quorate", instance="n1"}', value: 1 }

  - name: a rolling restart, then an unstable leader
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_raft_term{job="quorate", instance="n1"}', values: 1+1x5 6x20 7+1x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="QuorateFrequentElections", severity="warning", job="quorate"}', value: 1 }

  - name: alarms that several members report fire once
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_alarm{job="quorate", instance="n1", kind="nospace", member="n3"}', values: _ 1x5 }
      - { series: 'quorate_alarm{job="quorate", instance="n1", kind="clock", member="n3"}', values: _ 1x5 }
      - { series: 'quorate_alarm{job="quorate", instance="n2", kind="nospace", member="n3"}', values: _ 1x5 }
      - { series: 'quorate_alarm{job="quorate", instance="n2", kind="clock", member="n3"}', values: _ 1x5 }
    promql_expr_test:
      - expr: *firing
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="QuorateCriticalAlarm", severity="critical", job="quorate", kind="nospace", member="n3"}', value: 1 }
          - { labels: '{alertname="QuorateAlarm", severity="warning", job="quorate", kind="clock", member="n3"}', value: 1 }
    alert_rule_test:
      - alertname: QuorateAlarm
        eval_time: 3m
        exp_alerts:
          - exp_labels: { job: quorate, kind: clock, member: n3, severity: warning }
            exp_annotations:
              summary: Member n3 has the clock alarm.
              runbook_url: docs/operations/runbook.md#alarm-clock

  - name: a disk that keeps filling fires, and a mostly full but steady one does not
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_disk_free_bytes{job="quorate", instance="n1"}', values: 2000-10x60 }
      - { series: 'quorate_disk_free_bytes{job="quorate", instance="n2"}', values: 300x60 }
      - { series: 'quorate_disk_reserve_bytes{job="quorate", instance="n1"}', values: 256x60 }
      - { series: 'quorate_disk_reserve_bytes{job="quorate", instance="n2"}', values: 256x60 }
    promql_expr_test:
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QuorateDiskFillingUp", severity="warning", job="quorate", instance="n1"}', value: 1 }

  - name: the quota and the connection limit fill up
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_data_bytes{job="quorate", instance="n1"}', values: 79x14 81x15 }
      - { series: 'quorate_quota_bytes{job="quorate", instance="n1"}', values: 100x30 }
      - { series: 'quorate_connections_room_used{job="quorate", instance="n1"}', values: 89x14 91x15 }
      - { series: 'quorate_connections_room{job="quorate", instance="n1"}', values: 100x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 26m
        exp_samples:
          - { labels: '{alertname="QuorateQuotaAlmostFull", severity="warning", job="quorate"}', value: 1 }
          - { labels: '{alertname="QuorateConnectionsAlmostFull", severity="warning", job="quorate", instance="n1"}', value: 1 }

  - name: sustained load shedding fires, and a burst does not
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_sheds_total{job="quorate", instance="n1", cause="a"}', values: 0+10x30 }
      - { series: 'quorate_sheds_total{job="quorate", instance="n2", cause="a"}', values: 0 500x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateOverloaded", severity="warning", job="quorate", instance="n1"}', value: 1 }

  - name: one slow disk
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="0.262144"}', values: 0+90x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="0.524288"}', values: 0+90x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="1.048576"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="+Inf"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="0.262144"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="0.524288"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="1.048576"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="+Inf"}', values: 0+100x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateSlowDisk", severity="warning", job="quorate", instance="n1", stage="sync"}', value: 1 }

  - name: two starved members, one of them with a slow disk
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="0.524288"}', values: 0+90x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="1.048576"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n1", stage="sync", le="+Inf"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="0.524288"}', values: 0+90x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="1.048576"}', values: 0+100x30 }
      - { series: 'quorate_stage_seconds_bucket{job="quorate", instance="n2", stage="sync", le="+Inf"}', values: 0+100x30 }
      - { series: 'quorate_cpu_wait_seconds_total{job="quorate", instance="n1"}', values: 0+50x30 }
      - { series: 'quorate_cpu_wait_seconds_total{job="quorate", instance="n2"}', values: 0+50x30 }
      - { series: 'quorate_cpu_wait_seconds_total{job="quorate", instance="n3"}', values: 0+6x30 }
      - { series: 'quorate_disk_sync_seconds{job="quorate", instance="n1"}', values: 0.001x30 }
      - { series: 'quorate_disk_sync_seconds{job="quorate", instance="n2"}', values: 0.6x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateCpuStarved", severity="warning", job="quorate", instance="n1"}', value: 1 }
          - { labels: '{alertname="QuorateCpuStarved", severity="warning", job="quorate", instance="n2"}', value: 1 }
          - { labels: '{alertname="QuorateSlowDisk", severity="warning", job="quorate", instance="n2", stage="sync"}', value: 1 }

  - name: a certificate with 30 days and 5 minutes left
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate", instance="n1", certificate="ca"}', values: 2592300x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="QuorateCertificateExpiring", severity="warning", job="quorate", instance="n1", certificate="ca"}', value: 1 }

  - name: an expiring client certificate that two members report, until it is renewed
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate", instance="n1", certificate="client", name="web"}', values: 86400x3 stale }
      - { series: 'quorate_certificate_expiry_timestamp_seconds{job="quorate", instance="n2", certificate="client", name="web"}', values: 86400x3 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="QuorateClientCertificateExpiring", severity="warning", job="quorate", name="web"}', value: 1 }
      - expr: *firing
        eval_time: 6m
        exp_samples: []

  - name: an evacuation, once it is a day old
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_condition_start_timestamp_seconds{job="quorate", instance="n1", kind="evacuation"}', values: -86100x10 }
      - { series: 'quorate_condition_start_timestamp_seconds{job="quorate", instance="n1", kind="freeze"}', values: -900000x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="QuorateEvacuationOld", severity="warning", job="quorate"}', value: 1 }

  - name: an expiring token that two members report, until it is revoked
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_token_expiry_timestamp_seconds{job="quorate", instance="n1", user="api", token="web"}', values: 86400x3 stale }
      - { series: 'quorate_token_expiry_timestamp_seconds{job="quorate", instance="n2", user="api", token="web"}', values: 86400x3 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="QuorateTokenExpiring", severity="warning", job="quorate", user="api", token="web"}', value: 1 }
      - expr: *firing
        eval_time: 6m
        exp_samples: []

  - name: no backup on an old member (n1), on a new one (n2), and regular backups (n3)
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_snapshot_timestamp_seconds{job="quorate", instance="n1"}', values: 0x200 }
      - { series: 'process_start_time_seconds{job="quorate", instance="n1"}', values: 0x200 }
      - { series: 'quorate_snapshot_timestamp_seconds{job="quorate", instance="n2"}', values: 0x200 }
      - { series: 'process_start_time_seconds{job="quorate", instance="n2"}', values: _x100 6000x100 }
      - { series: 'quorate_snapshot_timestamp_seconds{job="quorate", instance="n3"}', values: 0+60x200 }
      - { series: 'process_start_time_seconds{job="quorate", instance="n3"}', values: 0x200 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2h
        exp_samples: []
      - expr: *firing
        eval_time: 2h15m
        exp_samples:
          - { labels: '{alertname="QuorateBackupsStopped", severity="warning", job="quorate", instance="n1"}', value: 1 }

  - name: dropped audit entries
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_audit_lost_lines_total{job="quorate", instance="n1"}', values: 0x5 3x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="QuorateAuditEntriesDropped", severity="warning", job="quorate", instance="n1"}', value: 1 }
      - expr: *firing
        eval_time: 25m
        exp_samples: []

  - name: a tenant nears and exceeds its quota
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_tenant_quota_used_ratio{instance="n1", job="quorate", scope="user", name="ann", resource="leases"}', values: 0.5x5 0.9x40 }
      - { series: 'quorate_tenant_quota_rejections_total{instance="n1", job="quorate", scope="user", name="ann", resource="leases"}', values: 1x30 9x15 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 33m
        exp_samples:
          - { labels: '{alertname="QuorateTenantQuotaNearlyFull", severity="warning", job="quorate", scope="user", name="ann", resource="leases"}', value: 1 }
          - { labels: '{alertname="QuorateTenantQuotaExceeded", severity="warning", job="quorate", scope="user", name="ann", resource="leases"}', value: 1 }

  - name: a bad release
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_release_decisions_total{instance="n1", job="quorate", decision="rolled_back"}', values: 0x5 1x30 }
      - { series: 'quorate_releases_open{instance="n1", job="quorate", quorate_namespace="prod", status="inconclusive"}', values: 1x10 }
      - { series: 'quorate_releases_open{instance="n1", job="quorate", quorate_namespace="test", status="paused"}', values: 1x10 }
      - { series: 'quorate_config_rejecting_consumers{instance="n1", job="quorate", quorate_namespace="prod"}', values: 1x10 }
      - { series: 'quorate_service_unhealthy_ratio{instance="n1", job="quorate", quorate_namespace="prod", quorate_service="web"}', values: 0.25x10 }
      - { series: 'quorate_services_in_failover{instance="n1", job="quorate"}', values: 1x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="QuorateReleaseRolledBack", severity="warning", job="quorate"}', value: 1 }
          - { labels: '{alertname="QuorateReleaseStalled", severity="warning", job="quorate", quorate_namespace="prod"}', value: 1 }
          - { labels: '{alertname="QuorateConfigRejected", severity="warning", job="quorate", quorate_namespace="prod"}', value: 1 }
          - { labels: '{alertname="QuorateServiceUnhealthy", severity="warning", job="quorate", quorate_namespace="prod", quorate_service="web"}', value: 1 }
          - { labels: '{alertname="QuorateServiceInFailover", severity="warning", job="quorate"}', value: 1 }

  - name: the Kubernetes sync stops renewing, has no active replica, or is gone
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      - { series: 'quorate_sync_active{instance="a", job="blind"}', values: 1x30 }
      - { series: 'quorate_sync_lease_renewal_age_seconds{instance="a", job="blind", namespace="prod"}', values: 10x10 70+60x20 }
      - { series: 'quorate_sync_active{instance="a", job="idle"}', values: 1x10 0x20 }
      - { series: 'quorate_sync_active{instance="a", job="gone"}', values: 1x10 stale }
      - { series: 'quorate_sync_active{instance="a", job="replaced"}', values: 1x10 stale }
      - { series: 'quorate_sync_active{instance="b", job="replaced"}', values: 0x10 1x20 }
      - { series: 'quorate_sync_unreachable_seconds{instance="a", job="idle", target="quorate"}', values: 0x10 60+60x20 }
      - { series: 'quorate_sync_unreachable_seconds{instance="b", job="replaced", target="quorate"}', values: 0x8 30 0x20 }
      - { series: 'quorate_sync_problems{instance="b", job="replaced", namespace="prod"}', values: 0x6 1x24 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateSyncStalled", severity="critical", job="blind"}', value: 1 }
          - { labels: '{alertname="QuorateSyncStalled", severity="critical", job="idle"}', value: 1 }
          - { labels: '{alertname="QuorateSyncStalled", severity="critical", job="gone"}', value: 1 }
          - { labels: '{alertname="QuorateSyncDisconnected", severity="warning", job="idle", instance="a", target="quorate"}', value: 1 }
          - { labels: '{alertname="QuorateSyncProblem", severity="warning", job="replaced"}', value: 1 }

  - name: a region sync loses its source, has no active replica, or is gone
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="n1"}', values: 1x200 }
      # Only the standby still reaches the source.
      - { series: 'quorate_region_sync_active{instance="a", job="cut"}', values: 1x30 }
      - { series: 'quorate_region_sync_last_contact_timestamp_seconds{instance="a", job="cut"}', values: 0+60x10 600x19 }
      - { series: 'quorate_region_sync_unreachable_seconds{instance="a", job="cut", target="source"}', values: 0x10 60+60x19 }
      - { series: 'quorate_region_sync_active{instance="b", job="cut"}', values: 0x30 }
      - { series: 'quorate_region_sync_last_contact_timestamp_seconds{instance="b", job="cut"}', values: 0+60x30 }
      - { series: 'quorate_region_sync_active{instance="a", job="idle"}', values: 1x10 0x20 }
      - { series: 'quorate_region_sync_active{instance="a", job="gone"}', values: 1x10 stale }
      # A replica that has lost the source is replaced.
      - { series: 'quorate_region_sync_active{instance="a", job="replaced"}', values: 1x10 0x20 }
      - { series: 'quorate_region_sync_last_contact_timestamp_seconds{instance="a", job="replaced"}', values: 0+60x10 600x19 }
      - { series: 'quorate_region_sync_active{instance="b", job="replaced"}', values: 0x10 1x20 }
      - { series: 'quorate_region_sync_last_contact_timestamp_seconds{instance="b", job="replaced"}', values: 0+60x30 }
      - { series: 'quorate_region_sync_problems{instance="b", job="replaced"}', values: 0x6 1x24 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateRegionSyncStalled", severity="critical", job="cut"}', value: 1 }
          - { labels: '{alertname="QuorateRegionSyncStalled", severity="critical", job="idle"}', value: 1 }
          - { labels: '{alertname="QuorateRegionSyncStalled", severity="critical", job="gone"}', value: 1 }
          - { labels: '{alertname="QuorateRegionSyncDisconnected", severity="warning", job="cut", instance="a", target="source"}', value: 1 }
          - { labels: '{alertname="QuorateRegionSyncProblem", severity="warning", job="replaced"}', value: 1 }
