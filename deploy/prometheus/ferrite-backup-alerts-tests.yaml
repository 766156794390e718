# These tests span more than a day, so they have their own evaluation interval.
rule_files: [ferrite-alerts.yaml]
evaluation_interval: 1h
tests:
  - name: backups count across nodes and restarts
    interval: 1h
    input_series:
      - { series: 'ferrite_backup_last_success_timestamp_seconds{job="good", instance="a"}', values: 0 3600x27 }
      - { series: 'ferrite_backup_last_success_timestamp_seconds{job="good", instance="b"}', values: 0x19 72000 0x7 }
      - { series: 'ferrite_backup_last_success_timestamp_seconds{job="old", instance="a"}', values: 0 3600 0x26 }
      - { series: 'ferrite_backup_last_success_timestamp_seconds{job="never", instance="a"}', values: 0x28 }
      - { series: 'ferrite_backup_last_success_timestamp_seconds{job="deleted", instance="a"}', values: 0 3600 }
    alert_rule_test:
      - { eval_time: 25h, alertname: FerriteBackupOld }
      - { eval_time: 25h, alertname: FerriteBackupMissing }
      - eval_time: 28h
        alertname: FerriteBackupOld
        exp_alerts:
          - exp_labels: { severity: warning, job: old }
            exp_annotations:
              summary: The last backup of old is 1d 3h 0m 0s old
              description: Check the log of the backup job. A restore would lose all writes since the last backup.
      - eval_time: 28h
        alertname: FerriteBackupMissing
        exp_alerts:
          - exp_labels: { severity: warning, job: never }
            exp_annotations:
              summary: No backup of never has been recorded
              description: Schedule backups or repair the backup job. Silence this alert for a cluster that needs no backups.
  - name: an archive is stalled when no node has a current report
    interval: 1h
    input_series:
      - { series: 'ferrite_backup_archive_due_timestamp_seconds{job="moved", instance="a"}', values: 60x3 }
      - { series: 'ferrite_backup_archive_due_timestamp_seconds{job="moved", instance="b"}', values: 0 3660+3600x2 }
      - { series: 'ferrite_backup_archive_due_timestamp_seconds{job="daily", instance="a"}', values: 86400x3 }
      - { series: 'ferrite_backup_archive_due_timestamp_seconds{job="restarted", instance="a"}', values: 0 3660 0 0 }
      - { series: 'ferrite_backup_archive_due_timestamp_seconds{job="unused", instance="a"}', values: 0x3 }
    alert_rule_test:
      - { eval_time: 1h, alertname: FerriteArchiveStalled }
      - eval_time: 3h
        alertname: FerriteArchiveStalled
        exp_alerts:
          - exp_labels: { severity: warning, job: restarted }
            exp_annotations:
              summary: The log archive of restarted is 1h 59m 0s overdue
              description: Check that `ferrite backup --archive` runs, and read its errors. A restore would lose all writes since it stalled.
