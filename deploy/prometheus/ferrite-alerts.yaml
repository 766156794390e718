# Alerts for Ferrite. Scrape the nodes of one cluster as one job: what concerns a cluster is told once for each job.
# What each one means and what to do: docs/operating/monitoring.md, "Alerts". Tests: ferrite-alerts-tests.yaml.
groups:
  - name: ferrite-cluster
    rules:
      # All other alerts are made of what nodes say. Pods that are gone have no `up` either.
      - alert: FerriteSilent
        expr: max by (job) (last_over_time(ferrite_raft_has_leader[1d])) unless max by (job) (ferrite_raft_has_leader)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} answers"
          description: All have ended, are held by one command, or are not reached by Prometheus. This is said for a day.
      - alert: FerriteNoLeader
        expr: max by (job) (ferrite_raft_has_leader) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no leader"
          description: No node knows a leader, so that writes are refused. A majority of the members has to run and reach each other.
      - alert: FerriteWritesRefused
        expr: ferrite_raft_accepts_writes == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses writes"
          description: The reason is in the answer of /readyz?verbose. Clients of other nodes may not notice.
      - alert: FerriteElectionsOften
        expr: delta(max by (job) (ferrite_raft_term)[15m:30s]) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} elects a leader again and again"
          description: '{{ $value | printf "%.0f" }} terms in 15 minutes. Look for slow disks, busy processors and networks that lose packets.'
      - alert: FerriteMemberGone
        expr: min by (job, member) (ferrite_raft_member_connected) == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.job }} is not reached by all others"
          description: It does not run, or the network between the members' peer ports is broken.
      - alert: FerriteMemberSuspected
        expr: max by (job, member) (ferrite_probe_member_suspected) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.job }} does not answer the others"
          description: It hangs, is gone, or its datagrams are lost. `ferrite status` says what else is known of it.
      - alert: FerriteDataDiffers
        expr: max by (job) (ferrite_state_check_members{state="different"}) > 0
        labels:
          severity: critical
        annotations:
          summary: A member of {{ $labels.job }} has other data than the rest
          description: It stops serving by itself. `ferrite status` names it.
  - name: ferrite-node
    rules:
      - alert: FerriteLagging
        expr: ferrite_raft_apply_lag_entries > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind"
          description: It does not keep up with what is agreed, and gets no clients (/readyz).
      - alert: FerriteFollowerBehind
        expr: max by (job, instance) (ferrite_raft_member_match_index) - on (job, instance) group_right () ferrite_raft_member_match_index > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.member }} has not got the last {{ $value }} entries"
          description: It is slow or away. Until it is back, fewer other members may fail.
      - alert: FerriteDiskNearlyFull
        expr: ferrite_disk_free_bytes / ferrite_disk_size_bytes < 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk left"
          description: Without room for the log the node refuses writes.
      - alert: FerriteNoSpace
        expr: ferrite_disk_short == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} refuses writes: NOSPACE"
          description: The log has no room on the disk, or no open file left. The node serves reads, and writes again when it has.
      - alert: FerriteDiskStalled
        expr: ferrite_disk_stalled_seconds > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.instance }} does not answer
          description: A write to the log has waited for {{ $value | humanizeDuration }}.
      - alert: FerriteClockOff
        expr: abs(ferrite_clock_offset_seconds) > 10
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clock of {{ $labels.instance }} is not the cluster's
          description: They are {{ $value | humanizeDuration }} apart. `ferrite doctor` says which way.
      - alert: FerriteDamaged
        expr: ferrite_damage_open == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} misses entries that a damaged disk took"
          description: It gets them from the others by itself, unless these are not reached.
      - alert: FerriteMemoryNearlyFull
        expr: ferrite_keyspace_filled_ratio > 0.8 or ferrite_keyspace_used_bytes / (ferrite_keyspace_limit_bytes > 0) > 0.9 unless ferrite_keyspace_evicts == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its room for keys in use"
          description: Beyond it, writes that need memory get OOM.
      - alert: FerriteConnectionsRefused
        expr: increase(ferrite_http_refused_requests_total{reason="connections"}[5m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has more connections over HTTP than it takes"
          description: Requests on further ones get 503. The limit is http-connections-max.
      - alert: FerriteSearchRefused
        expr: ferrite_answers_search_refused == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} finds answers by their text alone"
          description: Most often there is no memory for their vectors. Other queries get 503 with the reason.
      # What lives for up to three days, as Vault's do, is renewed in its last hours: the next alert is for those.
      - alert: FerriteCertificateExpires
        expr: ferrite_certificate_expiry_timestamp_seconds - time() < 7 * 86400 unless changes(ferrite_certificate_expiry_timestamp_seconds[2d]) > 0 unless ferrite_certificate_lifetime_seconds < 4 * 86400
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: 'A certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}'
          description: "For {{ $labels.use }}, {{ $labels.kind }}. Put the new files in the place of the old ones; no restart is needed."
      - alert: FerriteCertificateEndsSoon
        expr: ferrite_certificate_expiry_timestamp_seconds - time() < 2 * 3600
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'A certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}'
          description: "For {{ $labels.use }}, {{ $labels.kind }}. Without it the node is not let in by clients or by the other members."
      - alert: FerriteCertificateRefused
        expr: ferrite_certificate_refused == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} can not use its new certificate files"
          description: Those from before serve until they end. `ferrite certs check` says what is wrong.
      - alert: FerriteKeyNotUsable
        expr: ferrite_at_rest_encryption == 1 and ferrite_at_rest_key_usable == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} would not start again"
          description: The key that its files are encrypted under can not be used now.
  - name: ferrite-security
    rules:
      - alert: FerriteLoginsFail
        expr: sum by (job) (increase(ferrite_auth_failures_total[5m])) + sum by (job) (increase(ferrite_http_refused_requests_total{reason=~"token|throttled"}[5m])) > 50
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | printf "%.0f" }} failed logins at {{ $labels.job }} in 5 minutes'
          description: Somebody guesses, or a program has an old password or token. ACL LOG and the audit trail say from where.
      - alert: FerriteRequestsDenied
        expr: sum by (job) (increase(ferrite_acl_denied_commands_total[5m]) + increase(ferrite_acl_denied_keys_total[5m]) + increase(ferrite_acl_denied_channels_total[5m])) > 100
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | printf "%.0f" }} requests denied at {{ $labels.job }} in 5 minutes'
          description: A user tries what its rules do not allow. ACL LOG says who and what, ACL EXPLAIN why.
      - alert: FerriteAuditLoses
        expr: increase(ferrite_audit_dropped_events_total[10m]) > 0 or increase(ferrite_audit_sink_records_dropped_total[10m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} lost records of the audit trail"
          description: More came than could be written, or where they are sent did not take them for too long.
      - alert: FerriteAuditStuck
        expr: ferrite_audit_sink_up == 0 or ferrite_audit_refusing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The audit trail of {{ $labels.instance }} can not be written
          description: Records wait. With audit-on-failure block, commands that have to be in the trail are refused.
