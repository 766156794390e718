# Alerts for Ferrite. Scrape the nodes of one cluster as one job: cluster-wide alerts fire once per job.
# For causes and remedies, see docs/operating/monitoring.md, "Alerts". Tests: ferrite-alerts-tests.yaml.
groups:
  - name: ferrite-cluster
    rules:
      # All other alerts depend on metrics from the nodes, and deleted pods have no `up` series either.
      - alert: FerriteSilent
        expr: max by (job) (last_over_time(ferrite_raft_has_leader[1d])) unless max by (job) (ferrite_raft_has_leader)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} responds"
          description: All nodes are down, stuck in a long-running command, or unreachable from Prometheus. This alert fires for one day.
      - alert: FerriteNoLeader
        expr: max by (job) (ferrite_raft_has_leader) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no leader"
          description: Writes are rejected. A quorum of the members must be running and able to reach each other.
      - alert: FerriteWritesRefused
        expr: ferrite_raft_accepts_writes == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} rejects writes"
          description: /readyz?verbose on the node shows the reason. Clients of other nodes may be unaffected.
      - alert: FerriteElectionsOften
        expr: delta(max by (job) (ferrite_raft_term)[15m:30s]) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has frequent leader elections"
          description: '{{ $value | printf "%.0f" }} terms in 15 minutes. Check for slow disks, CPU saturation and packet loss.'
      - alert: FerriteMemberGone
        expr: min by (job, member) (ferrite_raft_member_connected) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.job }} is disconnected from at least one other member"
          description: The member is down, or a network partition blocks its peer port.
      - alert: FerriteMemberSuspected
        expr: max by (job, member) (ferrite_probe_member_suspected) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.job }} does not respond to pings"
          description: The member is hung or down, or its UDP traffic is being dropped. Run `ferrite status` for details.
      - alert: FerriteShardOutOfContact
        expr: min by (job, shard_id) (ferrite_shard_in_contact) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Shard {{ $labels.shard_id }} of {{ $labels.job }} is out of contact with at least one node
          description: The shard has no leader, or a network partition separates it from other shards.
      - alert: FerriteShardBehind
        expr: max by (job, shard_id) (ferrite_shard_behind) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Shard {{ $labels.shard_id }} of {{ $labels.job }} lacks a change of users, functions, indexes or settings
          description: The shard may still accept revoked users. Restore its contact with the first shard, or stop its nodes.
      - alert: FerriteDataDiffers
        expr: max by (job) (ferrite_state_check_members{state="different"}) > 0 or max by (job) (ferrite_state_check_undecided) > 0
        labels:
          severity: critical
        annotations:
          summary: A member of {{ $labels.job }} has data that differs from the other members
          description: A member that differs from the majority stops serving. `FERRITE.STATE CHECK` shows the result of each member.
  - name: ferrite-node
    rules:
      - alert: FerriteLagging
        expr: ferrite_raft_apply_lag_entries > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind"
          description: The node cannot apply committed entries fast enough and reports that it is not ready (/readyz).
      - alert: FerriteStandbyBehind
        expr: max by (job) (min by (job, instance) (ferrite_raft_standby_lag_seconds)) > 10
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The standby of {{ $labels.job }} is {{ $value | humanizeDuration }} behind"
          description: A promotion would lose the writes of that time. `ferrite status` shows the lag of each standby node.
      - alert: FerriteFollowerBehind
        expr: max by (job, instance) (ferrite_raft_member_match_index) - on (job, instance) group_right () ferrite_raft_member_match_index > 10000 unless ferrite_raft_standby_lag_entries
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} is missing the last {{ $value }} entries"
          description: The follower is slow or down. Until it catches up, the cluster tolerates fewer failures.
      - alert: FerriteDiskNearlyFull
        expr: ferrite_disk_free_bytes / ferrite_disk_size_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left"
          description: Without room for the log the node rejects writes.
      - alert: FerriteNoSpace
        expr: ferrite_disk_short == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} rejects writes: NOSPACE"
          description: The Raft log has run out of disk space or file descriptors. The node still serves reads, and accepts writes again once this is fixed.
      - alert: FerriteDiskStalled
        expr: ferrite_disk_stalled_seconds > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.instance }} is stalled
          description: A write to the Raft log has been pending for {{ $value | humanizeDuration }}.
      - alert: FerriteClockOff
        expr: abs(ferrite_clock_offset_seconds) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clock of {{ $labels.instance }} differs from the cluster time
          description: The offset is {{ $value | humanizeDuration }}. `ferrite doctor` shows its direction.
      - alert: FerriteDamaged
        expr: ferrite_damage_open == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is missing log entries after disk corruption"
          description: The node fetches them from the other members automatically. Check that it can reach them.
      - alert: FerriteMemoryNearlyFull
        expr: ferrite_keyspace_filled_ratio > 0.8 or (ferrite_keyspace_used_bytes + ferrite_search_index_bytes or ferrite_keyspace_used_bytes) / (ferrite_keyspace_limit_bytes > 0) > 0.9 unless ferrite_keyspace_evicts == 1 unless (ferrite_tiering_limit_bytes > 0 and ferrite_tiering_exhausted == 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory limit for keys"
          description: At the limit, writes that need more memory fail with OOM.
      - alert: FerriteDiskQuotaNearlyFull
        expr: ferrite_tiering_cold_bytes / (ferrite_tiering_limit_bytes > 0) > 0.9 unless ferrite_keyspace_evicts == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxdisk"
          description: At the quota, no more values move to disk, and writes fail with OOM once the memory is full too.
      - alert: FerriteMemoryQuotaNearlyFull
        expr: max by (job, quota) (ferrite_quota_used_bytes / ignoring (policy) ferrite_quota_limit_bytes{policy="noeviction"}) > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The quota {{ $labels.quota }} of {{ $labels.job }} is {{ $value | humanizePercentage }} full"
          description: At the quota, writes to its keys fail with OOM.
      - alert: FerriteMemoryQuotaRefuses
        expr: max by (job, quota) (increase(ferrite_quota_refused_writes_total[5m])) > 0
        labels:
          severity: critical
        annotations:
          summary: "The quota {{ $labels.quota }} of {{ $labels.job }} refuses writes"
          description: Delete some of its keys, or raise memory-quota. Other keys are not affected.
      - alert: FerriteWritesSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ferrite_write_duration_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "One write in a hundred at {{ $labels.instance }} takes more than 250 ms"
          description: "`ferrite doctor` names slow requests, their users and slow disks."
      - alert: FerriteUserHeldBack
        expr: max by (job, user) (rate(ferrite_user_waited_seconds_total[5m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The requests of {{ $labels.user }} at {{ $labels.job }} wait most of the time"
          description: The user needs more than its share of the time, or than its work-per-sec.
      - alert: FerriteSegmentsMissing
        expr: ferrite_tiering_missing_segments > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} corrupt or missing segments of cold values"
          description: The node has not been able to fetch them from the other members. It cannot serve the affected keys.
      - alert: FerriteConnectionsRefused
        expr: increase(ferrite_http_refused_requests_total{reason="connections"}[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has reached its HTTP connection limit"
          description: Requests on additional connections get 503. The limit is http-connections-max.
      - alert: FerriteSearchRefused
        expr: ferrite_answers_search_refused == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} can only serve exact matches from the semantic cache"
          description: The usual cause is too little memory for the vector index. Similarity queries get 503 with the reason.
      # Certificates valid for up to three days, such as Vault's, are renewed in their last hours; the next alert covers them.
      - alert: FerriteCertificateExpires
        expr: ferrite_certificate_expiry_timestamp_seconds - time() < 7 * 86400 unless changes(ferrite_certificate_expiry_timestamp_seconds[2d]) > 0 unless ferrite_certificate_lifetime_seconds < 4 * 86400
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: 'A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: "For {{ $labels.use }}, {{ $labels.kind }}. Replace the certificate files; no restart is needed."
      - alert: FerriteCertificateEndsSoon
        expr: ferrite_certificate_expiry_timestamp_seconds - time() < 2 * 3600
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: "For {{ $labels.use }}, {{ $labels.kind }}. Once it expires, clients or the other members will reject the node."
      - alert: FerriteCertificateRefused
        expr: ferrite_certificate_refused == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificate files"
          description: The previous certificates stay in use until they expire. `ferrite certs check` shows what is wrong.
      - alert: FerriteKeyNotUsable
        expr: ferrite_at_rest_encryption == 1 and ferrite_at_rest_key_usable == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} would fail to restart"
          description: The key-encryption key that protects its data files is unavailable.
  - name: ferrite-security
    rules:
      - alert: FerriteTokenFileRefused
        expr: ferrite_http_token_file_refused == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use its HTTP token file"
          description: The previous tokens stay valid, including those that you have removed from the file.
      - alert: FerriteLoginsFail
        expr: sum by (job) (increase(ferrite_auth_failures_total[5m])) + sum by (job) (increase(ferrite_http_refused_requests_total{reason=~"token|throttled"}[5m])) > 50
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | printf "%.0f" }} failed logins at {{ $labels.job }} in 5 minutes'
          description: An attacker is guessing credentials, or a client has an outdated password or token. ACL LOG and the audit log show the source.
      - alert: FerriteRequestsDenied
        expr: sum by (job) (increase(ferrite_acl_denied_commands_total[5m]) + increase(ferrite_acl_denied_keys_total[5m]) + increase(ferrite_acl_denied_channels_total[5m])) > 100
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | printf "%.0f" }} requests denied at {{ $labels.job }} in 5 minutes'
          description: A user is sending requests that its ACL rules forbid. ACL LOG shows the user and the request; ACL EXPLAIN shows the rule.
      - alert: FerriteAuditLoses
        expr: increase(ferrite_audit_dropped_events_total[10m]) > 0 or increase(ferrite_audit_sink_records_dropped_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} dropped audit records"
          description: Records arrived faster than they could be written, or a sink was unavailable for too long.
      - alert: FerriteAuditStuck
        expr: ferrite_audit_sink_up == 0 or ferrite_audit_refusing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The audit log of {{ $labels.instance }} cannot be written
          description: Records are being queued. With audit-on-failure block, commands that must be audited are rejected.
  # Any node can serve a backup and forgets it on restart, so these rules search the history of the whole cluster.
  - name: ferrite-backups
    rules:
      - alert: FerriteBackupOld
        expr: time() - (max by (job) (max_over_time(ferrite_backup_last_success_timestamp_seconds[7d])) > 0) > 26 * 3600 and on (job) ferrite_backup_last_success_timestamp_seconds
        labels:
          severity: warning
        annotations:
          summary: "The last backup of {{ $labels.job }} is {{ $value | humanizeDuration }} old"
          description: Check the log of the backup job. A restore would lose all writes since the last backup.
      - alert: FerriteBackupMissing
        expr: max by (job) (max_over_time(ferrite_backup_last_success_timestamp_seconds[7d])) == 0 and on (job) ferrite_backup_last_success_timestamp_seconds offset 26h and on (job) ferrite_backup_last_success_timestamp_seconds
        labels:
          severity: warning
        annotations:
          summary: "No backup of {{ $labels.job }} has been recorded"
          description: Schedule backups or repair the backup job. Silence this alert for a cluster that needs no backups.
      - alert: FerriteArchiveStalled
        expr: time() - (max by (job) (max_over_time(ferrite_backup_archive_due_timestamp_seconds[7d])) > 0) > 600 and on (job) ferrite_backup_archive_due_timestamp_seconds
        labels:
          severity: warning
        annotations:
          summary: "The log archive of {{ $labels.job }} is {{ $value | humanizeDuration }} overdue"
          description: Check that `ferrite backup --archive` runs, and read its errors. A restore would lose all writes since it stalled.
