# What docs/operate/metrics.md says to be told of: a test keeps the two in step.
groups:
  - name: csmr
    rules:
      - alert: CsmrGroupWithoutLeader
        expr: sum by (namespace, job, group) (csmr_replica_leading) < 1 and max by (namespace, job, group) (max_over_time(csmr_replica_leading[7d])) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'Group {{ $labels.group }} has no leader: its calls fail.'
      - alert: CsmrGroupGone
        expr: max by (namespace, job, group) (last_over_time(csmr_replica_participating[1h])) unless max by (namespace, job, group) (csmr_replica_participating)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'All replicas of group {{ $labels.group }} have gone: its calls fail.'
      - alert: CsmrReplicaMissing
        expr: csmr_replica_participating == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The replica of group {{ $labels.group }} at {{ $labels.silo }} takes no part: another loss may take the majority.'
      - alert: CsmrReplicaHangs
        expr: csmr_replica_hanging == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The replica of group {{ $labels.group }} at {{ $labels.silo }} hangs in a call.'
      - alert: CsmrCallStuck
        expr: max by (namespace, job, group, operation, waits_for) (csmr_replica_stuck_seconds) > 30
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'A call ({{ $labels.operation }}) holds keys of group {{ $labels.group }}, and waits for group {{ $labels.waits_for }}.'
      - alert: CsmrReplicaGone
        expr: max by (namespace, job, silo, group) (last_over_time(csmr_replica_participating[1h])) unless max by (namespace, job, silo, group) (csmr_replica_participating) unless on (namespace, job, group) (count by (namespace, job, group) (csmr_replica_participating) >= count by (namespace, job, group) (csmr_replica_participating offset 1h))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The replica of group {{ $labels.group }} at {{ $labels.silo }} has gone: another loss may take the majority.'
      - alert: CsmrLeadersChange
        expr: sum by (namespace, job, group) (rate(csmr_group_leader_changes_total[10m])) > 0.02
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The leader of group {{ $labels.group }} changes again and again.'
      - alert: CsmrDiskSlow
        expr: histogram_quantile(0.99, sum by (namespace, pod, le) (rate(csmr_wal_sync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One in a hundred flushes of {{ $labels.pod }} takes more than 0.1 s.'
      - alert: CsmrCallsNotServed
        expr: sum by (namespace, operation, outcome) ((csmr_operation_not_served_total unless csmr_operation_not_served_total offset 5m) or increase(csmr_operation_not_served_total[5m])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Calls of {{ $labels.operation }} end with {{ $labels.outcome }}.'
      - alert: CsmrCallersRefused
        expr: sum by (namespace, problem) (rate(csmr_rest_refusals_total[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Callers are refused again and again: {{ $labels.problem }}.'
      - alert: CsmrJournalGrows
        expr: min_over_time(csmr_replica_journal_bytes[1h]) > 2e9 unless csmr_replica_journal_bytes < ignoring (group) group_left 2 * sum without (group) (csmr_replica_state_bytes)
        labels: {severity: warning}
        annotations:
          summary: 'The replica of group {{ $labels.group }} at {{ $labels.silo }} holds 2 GB of the journal for an hour: it takes no snapshots.'
      - alert: CsmrGroupTimeWrong
        expr: abs(csmr_replica_time_seconds - timestamp(csmr_replica_time_seconds)) > 60 and csmr_replica_leading == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The time of group {{ $labels.group }}, led by {{ $labels.silo }}, differs by more than a minute.'
      - alert: CsmrReplicasDiffer
        expr: max by (namespace, job, group) (csmr_replica_differing) == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: 'The replicas of group {{ $labels.group }} have different states: answers may be wrong.'
      - alert: CsmrReplicaWasWrong
        expr: sum by (namespace, job, group) (increase(csmr_verify_differences_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A verification has found a wrong replica in group {{ $labels.group }}.'
      - alert: CsmrBalanceBlocked
        expr: max by (namespace, job) (csmr_balance_obstacles) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'The balancer in {{ $labels.namespace }} cannot take a step.'
      - alert: CsmrSparesLow
        expr: min by (namespace, job, service) (csmr_balance_empty_spares) <= 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Service {{ $labels.service }} has at most one empty spare group.'
      - alert: CsmrSeedOut
        expr: max by (namespace, seed) (csmr_seed_voting) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The seed {{ $labels.seed }} does not vote: without most seeds, no server can start.'
      - alert: CsmrAccessFileFaulty
        expr: max by (namespace, pod) (csmr_access_faulty) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The changed access file of {{ $labels.pod }} has an error.'
      - alert: CsmrCertificateExpires
        expr: min by (namespace, pod, use) (csmr_certificate_remaining_seconds) < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The certificate for {{ $labels.use }} at {{ $labels.pod }} expires within two weeks, or has expired.'
      - alert: CsmrMemoryFills
        expr: max by (namespace, job, silo) (csmr_memory_fill) > 0.7
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A service has {{ $value | humanizePercentage }} of its share of the memory of server {{ $labels.silo }}.'
      - alert: CsmrMemoryFull
        expr: max by (namespace, job, silo) (csmr_memory_fill) >= 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'A service has used up its share of the memory of server {{ $labels.silo }}, and refuses calls.'
      - alert: CsmrDiskFills
        expr: max by (namespace, job, silo) (csmr_disk_fill) > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of server {{ $labels.silo }} has {{ $value | humanizePercentage }} of the data that it may have.'
      - alert: CsmrDiskFull
        expr: max by (namespace, job, silo) (csmr_disk_fill) >= 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The disk of server {{ $labels.silo }} is full.'
      - alert: CsmrStateLarge
        expr: max by (namespace, job, group) (csmr_replica_state_bytes unless csmr_replica_on_disk == 1) > 1e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The state of group {{ $labels.group }} has {{ $value | humanize1024 }}B in memory. A state machine of your own refuses new data at 1.75 GiB.'
      - alert: CsmrDeadJobs
        expr: max by (namespace, job, group) (csmr_queue_dead_jobs) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The queues of group {{ $labels.group }} have {{ $value }} dead jobs.'
      - alert: CsmrJobsOld
        expr: max by (namespace, job, group) (csmr_queue_oldest_job_age_seconds) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A job of group {{ $labels.group }} has been due for more than an hour.'
      - alert: CsmrDeadMessages
        expr: max by (namespace, job, group) (csmr_outbox_dead_messages) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has {{ $value }} dead messages.'
      - alert: CsmrMessagesOld
        expr: max by (namespace, job, group) (csmr_outbox_oldest_message_age_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A message of group {{ $labels.group }} has waited for more than a minute.'
      - alert: CsmrLaterCallsFail
        expr: max by (namespace, job, group) (csmr_entity_failing_later_calls) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The entities of group {{ $labels.group }} have {{ $value }} later calls that fail.'
      - alert: CsmrMigrationFails
        expr: max by (namespace, job, group) (csmr_entity_failed_migrations) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A migration has failed for {{ $value }} entities of group {{ $labels.group }}.'
      - alert: CsmrProjectionLags
        expr: min by (namespace, job, projection) (csmr_projection_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The table of projection {{ $labels.projection }} is more than five minutes behind.'
      - alert: CsmrProjectionStopped
        expr: max by (namespace, job, projection) (csmr_projection_stopped) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Projection {{ $labels.projection }} cannot go on.'
      - alert: CsmrProjectionLacksRows
        expr: max by (namespace, job, projection) (csmr_projection_failed_rows) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Projection {{ $labels.projection }} cannot write {{ $value }} rows.'
      - alert: CsmrBackgroundWorkFails
        expr: sum by (namespace, job, loop) (increase(csmr_loop_failures_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The background work {{ $labels.loop }} keeps failing.'
      - alert: CsmrWorkflowsFailed
        expr: max by (namespace, job, group) (csmr_workflow_instances{status="failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has {{ $value }} failed workflows.'
      - alert: CsmrWorkflowsWait
        expr: max by (namespace, job, group) (csmr_workflow_oldest_work_age_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A workflow of group {{ $labels.group }} has waited for a worker for more than a minute.'
      - alert: CsmrWorkflowsStuck
        expr: max by (namespace, job, group) (csmr_workflow_stuck_work) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Workers take {{ $value }} steps of group {{ $labels.group }} again and again, without a result.'
      - alert: CsmrScheduleLate
        expr: max by (namespace, job, group) (csmr_schedule_lateness_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A run of a schedule in group {{ $labels.group }} has been due for more than ten minutes.'
      - alert: CsmrScheduleProblem
        expr: max by (namespace, job, group) (csmr_schedule_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The leader of group {{ $labels.group }} cannot compute the next time of a schedule.'
      - alert: CsmrBackupOverdue
        expr: min by (namespace, job) (csmr_backup_overdue_seconds) > 3600
        labels: {severity: critical}
        annotations:
          summary: 'A backup of {{ $labels.job }} has been due for more than an hour.'
      - alert: CsmrBackupsFail
        expr: sum by (namespace, job) (increase(csmr_backup_failures_total[2h])) > 1.5
        labels: {severity: warning}
        annotations:
          summary: 'Backups of {{ $labels.job }} have failed more than once in two hours.'
      - alert: CsmrBackupsGone
        expr: max by (namespace, job) (last_over_time(csmr_backup_overdue_seconds[1d])) unless max by (namespace, job) (csmr_backup_overdue_seconds)
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: 'No server of {{ $labels.job }} makes backups any more.'
