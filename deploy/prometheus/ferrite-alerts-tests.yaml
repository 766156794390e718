# promtool test rules ferrite-alerts-tests.yaml
rule_files: [ferrite-alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a cluster that is well is left in peace
    interval: 30s
    input_series:
      - { series: 'ferrite_raft_has_leader{job="kv", instance="a"}', values: 1x40 }
      - { series: 'ferrite_raft_accepts_writes{job="kv", instance="a"}', values: 1x40 }
      - { series: 'ferrite_raft_term{job="kv", instance="a"}', values: 7x40 }
      - { series: 'ferrite_raft_member_connected{job="kv", instance="a", member="b"}', values: 1x40 }
      - { series: 'ferrite_disk_free_bytes{job="kv", instance="a"}', values: 50x40 }
      - { series: 'ferrite_disk_size_bytes{job="kv", instance="a"}', values: 100x40 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="a"}', values: 50x40 }
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="a"}', values: 0x40 }
      # A cache, which is meant to be full.
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="cache"}', values: 100x40 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="cache"}', values: 99x40 }
      - { series: 'ferrite_keyspace_evicts{job="kv", instance="cache"}', values: 1x40 }
      - { series: 'ferrite_auth_failures_total{job="kv", instance="a"}', values: 0+1x40 }
      # Nothing is encrypted, so that there is no key.
      - { series: 'ferrite_at_rest_encryption{job="kv", instance="a"}', values: 0x40 }
      - { series: 'ferrite_at_rest_key_usable{job="kv", instance="a"}', values: 0x40 }
    alert_rule_test:
      - { eval_time: 19m, alertname: FerriteSilent }
      - { eval_time: 19m, alertname: FerriteNoLeader }
      - { eval_time: 19m, alertname: FerriteWritesRefused }
      - { eval_time: 19m, alertname: FerriteElectionsOften }
      - { eval_time: 19m, alertname: FerriteMemberGone }
      - { eval_time: 19m, alertname: FerriteDiskNearlyFull }
      - { eval_time: 19m, alertname: FerriteMemoryNearlyFull }
      - { eval_time: 19m, alertname: FerriteLoginsFail }
      - { eval_time: 19m, alertname: FerriteKeyNotUsable }

  - name: all nodes fall silent, and those of another cluster one after the other
    interval: 30s
    input_series:
      - { series: 'ferrite_raft_has_leader{job="kv", instance="a"}', values: 1x10 stale }
      - { series: 'ferrite_raft_has_leader{job="kv", instance="b"}', values: 1x10 stale }
      - { series: 'ferrite_raft_has_leader{job="moved", instance="old"}', values: 1x10 stale }
      - { series: 'ferrite_raft_has_leader{job="moved", instance="new"}', values: _x10 1x40 }
    alert_rule_test:
      - { eval_time: 5m, alertname: FerriteSilent }
      - { eval_time: 8m, alertname: FerriteNoLeader }
      - eval_time: 8m
        alertname: FerriteSilent
        exp_alerts:
          - exp_labels: { severity: critical, job: kv }
            exp_annotations:
              summary: No node of kv responds
              description: All nodes are down, stuck in a long-running command, or unreachable from Prometheus. This alert fires for one day.

  - name: the semantic cache turns clients away
    interval: 30s
    input_series:
      - { series: 'ferrite_http_refused_requests_total{job="kv", instance="a", reason="connections"}', values: 0+5x40 }
      # A single occurrence.
      - { series: 'ferrite_http_refused_requests_total{job="kv", instance="b", reason="connections"}', values: 0x10 9x30 }
      - { series: 'ferrite_answers_search_refused{job="kv", instance="a"}', values: 1x40 }
      - { series: 'ferrite_answers_search_refused{job="kv", instance="b"}', values: 0x40 }
    alert_rule_test:
      - eval_time: 10m
        alertname: FerriteConnectionsRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a, reason: connections }
            exp_annotations:
              summary: a has reached its HTTP connection limit
              description: Requests on additional connections get 503. The limit is http-connections-max.
      - eval_time: 10m
        alertname: FerriteSearchRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: a can only serve exact matches from the semantic cache
              description: The usual cause is too little memory for the vector index. Similarity queries get 503 with the reason.

  - name: no leader, and elections that lead to nothing
    interval: 30s
    input_series:
      - { series: 'ferrite_raft_has_leader{job="kv", instance="a"}', values: 1x10 0x30 }
      - { series: 'ferrite_raft_has_leader{job="kv", instance="b"}', values: 1x10 0x30 }
      - { series: 'ferrite_raft_accepts_writes{job="kv", instance="a"}', values: 1x10 0x30 }
      - { series: 'ferrite_raft_term{job="kv", instance="a"}', values: 7x10 8+1x30 }
      # This node has just joined, so its term rising from 0 is not an election.
      - { series: 'ferrite_raft_term{job="young", instance="c"}', values: 9x40 }
      - { series: 'ferrite_raft_term{job="young", instance="d"}', values: _x20 0 9x20 }
    alert_rule_test:
      - { eval_time: 5m, alertname: FerriteNoLeader }
      - eval_time: 7m
        alertname: FerriteNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, job: kv }
            exp_annotations:
              summary: kv has no leader
              description: Writes are rejected. A quorum of the members must be running and able to reach each other.
      - eval_time: 7m
        alertname: FerriteWritesRefused
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: a }
            exp_annotations:
              summary: a rejects writes
              description: /readyz?verbose on the node shows the reason. Clients of other nodes may be unaffected.
      - eval_time: 15m
        alertname: FerriteElectionsOften
        exp_alerts:
          - exp_labels: { severity: warning, job: kv }
            exp_annotations:
              summary: kv has frequent leader elections
              description: 20 terms in 15 minutes. Check for slow disks, CPU saturation and packet loss.

  - name: a member is gone, another one lags
    interval: 30s
    input_series:
      - { series: 'ferrite_raft_member_connected{job="kv", instance="a", member="a"}', values: 1x30 }
      - { series: 'ferrite_raft_member_connected{job="kv", instance="a", member="b"}', values: 0x30 }
      - { series: 'ferrite_raft_member_connected{job="kv", instance="b", member="b"}', values: 1x2 _x28 }
      - { series: 'ferrite_probe_member_suspected{job="kv", instance="a", member="b"}', values: 1x30 }
      - { series: 'ferrite_raft_member_match_index{job="kv", instance="a", member="a"}', values: 50000x30 }
      - { series: 'ferrite_raft_member_match_index{job="kv", instance="a", member="b"}', values: 100x30 }
      - { series: 'ferrite_raft_apply_lag_entries{job="kv", instance="c"}', values: 20000x30 }
      - { series: 'ferrite_state_check_members{job="kv", instance="a", state="different"}', values: 1x30 }
    alert_rule_test:
      - eval_time: 10m
        alertname: FerriteMemberGone
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, member: b }
            exp_annotations:
              summary: b of kv is disconnected from at least one other member
              description: The member is down, or a network partition blocks its peer port.
      - eval_time: 10m
        alertname: FerriteMemberSuspected
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, member: b }
            exp_annotations:
              summary: b of kv does not respond to pings
              description: The member is hung or down, or its UDP traffic is being dropped. Run `ferrite status` for details.
      - eval_time: 10m
        alertname: FerriteFollowerBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a, member: b }
            exp_annotations:
              summary: b is missing the last 49900 entries
              description: The follower is slow or down. Until it catches up, the cluster tolerates fewer failures.
      - eval_time: 10m
        alertname: FerriteLagging
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: c }
            exp_annotations:
              summary: c is 20000 entries behind
              description: The node cannot apply committed entries fast enough and reports that it is not ready (/readyz).
      - eval_time: 1m
        alertname: FerriteDataDiffers
        exp_alerts:
          - exp_labels: { severity: critical, job: kv }
            exp_annotations:
              summary: A member of kv has data that differs from the other members
              description: A member that differs from the majority stops serving. `FERRITE.STATE CHECK` shows the result of each member.

  - name: data that differs without a majority, and a refused token file
    interval: 30s
    input_series:
      - { series: 'ferrite_state_check_undecided{job="kv", instance="a"}', values: 0 0 1x10 }
      - { series: 'ferrite_http_token_file_refused{job="kv", instance="a"}', values: 0 0 1x10 }
    alert_rule_test:
      - { eval_time: 30s, alertname: FerriteDataDiffers }
      - { eval_time: 30s, alertname: FerriteTokenFileRefused }
      - eval_time: 3m
        alertname: FerriteDataDiffers
        exp_alerts:
          - exp_labels: { severity: critical, job: kv }
            exp_annotations:
              summary: A member of kv has data that differs from the other members
              description: A member that differs from the majority stops serving. `FERRITE.STATE CHECK` shows the result of each member.
      - eval_time: 3m
        alertname: FerriteTokenFileRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: a cannot use its HTTP token file
              description: The previous tokens stay valid, including those that you have removed from the file.

  - name: clocks
    interval: 30s
    input_series:
      - { series: 'ferrite_clock_offset_seconds{job="kv", instance="a"}', values: -7200x30 }
      - { series: 'ferrite_clock_offset_seconds{job="kv", instance="b"}', values: 2x30 }
    alert_rule_test:
      - eval_time: 6m
        alertname: FerriteClockOff
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: The clock of a differs from the cluster time
              description: The offset is 2h 0m 0s. `ferrite doctor` shows its direction.

  - name: disk and memory
    interval: 30s
    input_series:
      - { series: 'ferrite_disk_free_bytes{job="kv", instance="a"}', values: 5x30 }
      - { series: 'ferrite_disk_size_bytes{job="kv", instance="a"}', values: 100x30 }
      - { series: 'ferrite_disk_short{job="kv", instance="a"}', values: 1x30 }
      - { series: 'ferrite_disk_stalled_seconds{job="kv", instance="a"}', values: 0+30x30 }
      - { series: 'ferrite_damage_open{job="kv", instance="a"}', values: 1x30 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="a"}', values: 60x30 }
      - { series: 'ferrite_search_index_bytes{job="kv", instance="a"}', values: 35x30 }
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="a"}', values: 100x30 }
    alert_rule_test:
      - eval_time: 12m
        alertname: FerriteDiskNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: a has 5% of its disk left
              description: Without room for the log the node rejects writes.
      - eval_time: 1m
        alertname: FerriteNoSpace
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: a }
            exp_annotations:
              summary: "a rejects writes: NOSPACE"
              description: The Raft log has run out of disk space or file descriptors. The node still serves reads, and accepts writes again once this is fixed.
      - eval_time: 2m
        alertname: FerriteDiskStalled
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: a }
            exp_annotations:
              summary: The disk of a is stalled
              description: A write to the Raft log has been pending for 2m 0s.
      - eval_time: 12m
        alertname: FerriteDamaged
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: a is missing log entries after disk corruption
              description: The node fetches them from the other members automatically. Check that it can reach them.
      - eval_time: 12m
        alertname: FerriteMemoryNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: a uses 95% of its memory limit for keys
              description: At the limit, writes that need more memory fail with OOM.

  - name: a standby is behind only if all its nodes in one shard are
    interval: 30s
    input_series:
      - { series: 'ferrite_raft_standby_lag_seconds{job="kv", instance="a1", member="a4"}', values: 0x10 }
      - { series: 'ferrite_raft_standby_lag_seconds{job="kv", instance="b1", member="b4"}', values: 90x10 }
      - { series: 'ferrite_raft_standby_lag_seconds{job="kv", instance="b1", member="b5"}', values: 0x4 30x5 }
      - { series: 'ferrite_raft_standby_lag_entries{job="kv", instance="b1", member="b4"}', values: 50000x20 }
      - { series: 'ferrite_raft_member_match_index{job="kv", instance="b1", member="b4"}', values: 0x20 }
      - { series: 'ferrite_raft_member_match_index{job="kv", instance="b1", member="b2"}', values: 50000x20 }
    alert_rule_test:
      - eval_time: 8m
        alertname: FerriteFollowerBehind
      - eval_time: 2m
        alertname: FerriteStandbyBehind
      - eval_time: 4m
        alertname: FerriteStandbyBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: kv }
            exp_annotations:
              summary: The standby of kv is 30s behind
              description: A promotion would lose the writes of that time. `ferrite status` shows the lag of each standby node.

  - name: with tiering, full memory is normal until no more values can move
    interval: 30s
    input_series:
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="moving"}', values: 100x40 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="moving"}', values: 95x40 }
      - { series: 'ferrite_keyspace_evicts{job="kv", instance="moving"}', values: 0x40 }
      - { series: 'ferrite_tiering_limit_bytes{job="kv", instance="moving"}', values: 1000x40 }
      - { series: 'ferrite_tiering_cold_bytes{job="kv", instance="moving"}', values: 500x40 }
      - { series: 'ferrite_tiering_exhausted{job="kv", instance="moving"}', values: 0x40 }
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="full"}', values: 100x40 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="full"}', values: 95x40 }
      - { series: 'ferrite_keyspace_evicts{job="kv", instance="full"}', values: 0x40 }
      - { series: 'ferrite_tiering_limit_bytes{job="kv", instance="full"}', values: 1000x40 }
      - { series: 'ferrite_tiering_cold_bytes{job="kv", instance="full"}', values: 990x40 }
      - { series: 'ferrite_tiering_exhausted{job="kv", instance="full"}', values: 1x40 }
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="cache"}', values: 100x40 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="cache"}', values: 95x40 }
      - { series: 'ferrite_keyspace_evicts{job="kv", instance="cache"}', values: 1x40 }
      - { series: 'ferrite_tiering_limit_bytes{job="kv", instance="cache"}', values: 1000x40 }
      - { series: 'ferrite_tiering_cold_bytes{job="kv", instance="cache"}', values: 990x40 }
      - { series: 'ferrite_tiering_exhausted{job="kv", instance="cache"}', values: 1x40 }
      - { series: 'ferrite_keyspace_limit_bytes{job="kv", instance="stopped"}', values: 100x40 }
      - { series: 'ferrite_keyspace_used_bytes{job="kv", instance="stopped"}', values: 95x40 }
      - { series: 'ferrite_keyspace_evicts{job="kv", instance="stopped"}', values: 0x40 }
      - { series: 'ferrite_tiering_limit_bytes{job="kv", instance="stopped"}', values: 0x40 }
      - { series: 'ferrite_tiering_cold_bytes{job="kv", instance="stopped"}', values: 500x40 }
      - { series: 'ferrite_tiering_exhausted{job="kv", instance="stopped"}', values: 0x40 }
      - { series: 'ferrite_tiering_missing_segments{job="kv", instance="full"}', values: 2x40 }
      - { series: 'ferrite_tiering_missing_segments{job="kv", instance="moving"}', values: 0x22 1 1 1 0x10 }
    alert_rule_test:
      - eval_time: 12m
        alertname: FerriteMemoryNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: full }
            exp_annotations:
              summary: full uses 95% of its memory limit for keys
              description: At the limit, writes that need more memory fail with OOM.
          - exp_labels: { severity: warning, job: kv, instance: stopped }
            exp_annotations:
              summary: stopped uses 95% of its memory limit for keys
              description: At the limit, writes that need more memory fail with OOM.
      - eval_time: 12m
        alertname: FerriteDiskQuotaNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: full }
            exp_annotations:
              summary: full uses 99% of maxdisk
              description: At the quota, no more values move to disk, and writes fail with OOM once the memory is full too.
      - eval_time: 12m
        alertname: FerriteSegmentsMissing
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: full }
            exp_annotations:
              summary: full has 2 corrupt or missing segments of cold values
              description: The node has not been able to fetch them from the other members. It cannot serve the affected keys.

  - name: a full quota, slow writes and a user that is held back
    interval: 30s
    input_series:
      - { series: 'ferrite_quota_used_bytes{job="kv", instance="a", quota="jobs:*"}', values: 95x40 }
      - { series: 'ferrite_quota_limit_bytes{job="kv", instance="a", quota="jobs:*", policy="noeviction"}', values: 100x40 }
      - { series: 'ferrite_quota_refused_writes_total{job="kv", instance="a", quota="jobs:*"}', values: 0+5x40 }
      - { series: 'ferrite_quota_used_bytes{job="kv", instance="a", quota="cache:*"}', values: 99x40 }
      - { series: 'ferrite_quota_limit_bytes{job="kv", instance="a", quota="cache:*", policy="allkeys-lru"}', values: 100x40 }
      - { series: 'ferrite_quota_refused_writes_total{job="kv", instance="a", quota="cache:*"}', values: 3x40 }
      - { series: 'ferrite_write_duration_seconds_bucket{job="kv", instance="a", le="0.25"}', values: 0+90x40 }
      - { series: 'ferrite_write_duration_seconds_bucket{job="kv", instance="a", le="1"}', values: 0+100x40 }
      - { series: 'ferrite_write_duration_seconds_bucket{job="kv", instance="a", le="+Inf"}', values: 0+100x40 }
      - { series: 'ferrite_write_duration_seconds_bucket{job="kv", instance="b", le="0.25"}', values: 0+100x40 }
      - { series: 'ferrite_write_duration_seconds_bucket{job="kv", instance="b", le="+Inf"}', values: 0+100x40 }
      - { series: 'ferrite_user_waited_seconds_total{job="kv", instance="a", user="batch"}', values: 0+27x40 }
      - { series: 'ferrite_user_waited_seconds_total{job="kv", instance="a", user="shop"}', values: 0+1x40 }
    alert_rule_test:
      - eval_time: 18m
        alertname: FerriteMemoryQuotaNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, quota: "jobs:*" }
            exp_annotations:
              summary: The quota jobs:* of kv is 95% full
              description: At the quota, writes to its keys fail with OOM.
      - eval_time: 18m
        alertname: FerriteMemoryQuotaRefuses
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, quota: "jobs:*" }
            exp_annotations:
              summary: The quota jobs:* of kv refuses writes
              description: Delete some of its keys, or raise memory-quota. Other keys are not affected.
      - eval_time: 18m
        alertname: FerriteWritesSlow
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a }
            exp_annotations:
              summary: One write in a hundred at a takes more than 250 ms
              description: "`ferrite doctor` names slow requests, their users and slow disks."
      - eval_time: 18m
        alertname: FerriteUserHeldBack
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, user: batch }
            exp_annotations:
              summary: The requests of batch at kv wait most of the time
              description: The user needs more than its share of the time, or than its work-per-sec.

  - name: a certificate that ends, files that are not good, a key that is gone
    interval: 30s
    input_series:
      - { series: 'ferrite_certificate_expiry_timestamp_seconds{job="kv", instance="b", use="peers", kind="leaf"}', values: 4800x40 }
      - { series: 'ferrite_certificate_refused{job="kv", instance="a", use="clients"}', values: 1x40 }
      - { series: 'ferrite_at_rest_encryption{job="kv", instance="a"}', values: 1x40 }
      - { series: 'ferrite_at_rest_key_usable{job="kv", instance="a"}', values: 0x40 }
    alert_rule_test:
      - eval_time: 20m
        alertname: FerriteCertificateEndsSoon
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: b, use: peers, kind: leaf }
            exp_annotations:
              summary: A certificate of b expires in 1h 0m 0s
              description: For peers, leaf. Once it expires, clients or the other members will reject the node.
      - eval_time: 20m
        alertname: FerriteCertificateRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a, use: clients }
            exp_annotations:
              summary: a cannot use its new certificate files
              description: The previous certificates stay in use until they expire. `ferrite certs check` shows what is wrong.
      - eval_time: 20m
        alertname: FerriteKeyNotUsable
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: a }
            exp_annotations:
              summary: a would fail to restart
              description: The key-encryption key that protects its data files is unavailable.

  - name: certificates with less than a week left, of which one is renewed every few hours
    interval: 5m
    input_series:
      - { series: 'ferrite_certificate_expiry_timestamp_seconds{job="kv", instance="a", use="peers", kind="leaf"}', values: 518400x310 }
      - { series: 'ferrite_certificate_expiry_timestamp_seconds{job="kv", instance="b", use="peers", kind="leaf"}', values: 86400x180 144000x130 }
      - { series: 'ferrite_certificate_expiry_timestamp_seconds{job="kv", instance="c", use="peers", kind="leaf"}', values: 864000x310 }
      # Of 72 hours, which is renewed after 65.
      - { series: 'ferrite_certificate_expiry_timestamp_seconds{job="kv", instance="d", use="peers", kind="leaf"}', values: 259200x310 }
      - { series: 'ferrite_certificate_lifetime_seconds{job="kv", instance="d", use="peers", kind="leaf"}', values: 259230x310 }
      - { series: 'ferrite_certificate_lifetime_seconds{job="kv", instance="a", use="peers", kind="leaf"}', values: 7776000x310 }
    alert_rule_test:
      - { eval_time: 12h, alertname: FerriteCertificateExpires }
      - eval_time: 25h
        alertname: FerriteCertificateExpires
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a, use: peers, kind: leaf }
            exp_annotations:
              summary: A certificate of a expires in 4d 23h 0m 0s
              description: For peers, leaf. Replace the certificate files; no restart is needed.

  - name: guessed passwords and tokens, denials, a trail with gaps
    interval: 30s
    input_series:
      - { series: 'ferrite_auth_failures_total{job="kv", instance="a"}', values: 0+6x30 }
      - { series: 'ferrite_http_refused_requests_total{job="kv", instance="a", reason="token"}', values: 0+4x30 }
      - { series: 'ferrite_http_refused_requests_total{job="kv", instance="a", reason="rate"}', values: 0+1000x30 }
      - { series: 'ferrite_acl_denied_commands_total{job="kv", instance="a"}', values: 0+10x30 }
      - { series: 'ferrite_acl_denied_keys_total{job="kv", instance="a"}', values: 0+10x30 }
      - { series: 'ferrite_acl_denied_channels_total{job="kv", instance="a"}', values: 0x30 }
      - { series: 'ferrite_audit_dropped_events_total{job="kv", instance="a"}', values: 0x10 8x20 }
      - { series: 'ferrite_audit_sink_up{job="kv", instance="a", sink="syslog"}', values: 0x30 }
    alert_rule_test:
      - eval_time: 10m
        alertname: FerriteLoginsFail
        exp_alerts:
          - exp_labels: { severity: warning, job: kv }
            exp_annotations:
              summary: 100 failed logins at kv in 5 minutes
              description: An attacker is guessing credentials, or a client has an outdated password or token. ACL LOG and the audit log show the source.
      - eval_time: 10m
        alertname: FerriteRequestsDenied
        exp_alerts:
          - exp_labels: { severity: warning, job: kv }
            exp_annotations:
              summary: 200 requests denied at kv in 5 minutes
              description: A user is sending requests that its ACL rules forbid. ACL LOG shows the user and the request; ACL EXPLAIN shows the rule.
      - eval_time: 10m
        alertname: FerriteAuditLoses
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, instance: a }
            exp_annotations:
              summary: a dropped audit records
              description: Records arrived faster than they could be written, or a sink was unavailable for too long.
      - eval_time: 10m
        alertname: FerriteAuditStuck
        exp_alerts:
          - exp_labels: { severity: warning, job: kv, instance: a, sink: syslog }
            exp_annotations:
              summary: The audit log of a cannot be written
              description: Records are being queued. With audit-on-failure block, commands that must be audited are rejected.

  - name: one shard is behind
    interval: 30s
    input_series:
      - { series: 'ferrite_shard_behind{job="kv", instance="a", shard_id="1"}', values: 0x10 }
      - { series: 'ferrite_shard_behind{job="kv", instance="a", shard_id="2"}', values: 1x10 }
    alert_rule_test:
      - eval_time: 3m
        alertname: FerriteShardBehind
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, shard_id: "2" }
            exp_annotations:
              summary: Shard 2 of kv lacks a change of users, functions, indexes or settings
              description: The shard may still accept revoked users. Restore its contact with the first shard, or stop its nodes.

  - name: one shard is out of contact
    interval: 30s
    input_series:
      - { series: 'ferrite_shard_in_contact{job="kv", instance="a", shard_id="0"}', values: 1x10 }
      - { series: 'ferrite_shard_in_contact{job="kv", instance="a", shard_id="1"}', values: 0x10 }
    alert_rule_test:
      - eval_time: 3m
        alertname: FerriteShardOutOfContact
        exp_alerts:
          - exp_labels: { severity: critical, job: kv, shard_id: "1" }
            exp_annotations:
              summary: Shard 1 of kv is out of contact with at least one node
              description: The shard has no leader, or a network partition separates it from other shards.
