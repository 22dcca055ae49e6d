# What each alert of the chart is for, played: silent while all is well, and told when it is not. Read by promtool.
rule_files: [../../helm/csmr/alerts/csmr.yaml]
evaluation_interval: 15s
tests:
  - name: a group has no leader from the second minute on, another one keeps its own, and so does one of the same name in another release
    interval: 15s
    input_series:
      - {series: 'csmr_replica_leading{namespace="shop", job="east", group="store", silo="n1"}', values: '1x7 0x20'}
      - {series: 'csmr_replica_leading{namespace="shop", job="east", group="store", silo="n2"}', values: '0x28'}
      - {series: 'csmr_replica_leading{namespace="shop", job="west", group="store", silo="n1"}', values: '1x28'}
      - {series: 'csmr_replica_leading{namespace="shop", group="locks", silo="n1"}', values: '0x28'}
      - {series: 'csmr_replica_leading{namespace="shop", group="locks", silo="n2"}', values: '1x28'}
      - {series: 'csmr_replica_leading{namespace="shop", group="not formed yet", silo="n1"}', values: '0x28'}
    alert_rule_test:
      - {eval_time: 90s, alertname: CsmrGroupWithoutLeader, exp_alerts: []}
      - eval_time: 3m
        alertname: CsmrGroupWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, job: east, group: store}
            exp_annotations: {summary: 'Group store has no leader: its calls fail.'}

  - name: all replicas of a group go, one after the other
    interval: 15s
    input_series:
      - {series: 'csmr_replica_participating{namespace="shop", job="east", group="store", silo="n1"}', values: '1x8 _x60'}
      - {series: 'csmr_replica_participating{namespace="shop", job="east", group="store", silo="n2"}', values: '1x24 _x44'}
      - {series: 'csmr_replica_participating{namespace="shop", job="west", group="store", silo="n1"}', values: '1x68'}
    alert_rule_test:
      - {eval_time: 8m, alertname: CsmrGroupGone, exp_alerts: []}
      - eval_time: 16m
        alertname: CsmrGroupGone
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, job: east, group: store}
            exp_annotations: {summary: 'All replicas of group store have gone: its calls fail.'}

  - name: a replica restarts, and later is gone
    interval: 1m
    input_series:
      - {series: 'csmr_replica_participating{namespace="shop", group="store", silo="n3"}', values: '1x5 0x3 1x5 0x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CsmrReplicaMissing, exp_alerts: []}
      - eval_time: 30m
        alertname: CsmrReplicaMissing
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, group: store, silo: n3}
            exp_annotations: {summary: 'The replica of group store at n3 takes no part: another loss may take the majority.'}

  - name: a replica's pod restarts once, and later does not come back
    interval: 1m
    input_series:
      - {series: 'csmr_replica_participating{namespace="shop", group="store", silo="n2"}', values: '1x40'}
      - {series: 'csmr_replica_participating{namespace="shop", group="store", silo="n3"}', values: '1x5 _x6 1x5 _x24'}
    alert_rule_test:
      - {eval_time: 17m, alertname: CsmrReplicaGone, exp_alerts: []}
      - eval_time: 35m
        alertname: CsmrReplicaGone
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, group: store, silo: n3}
            exp_annotations: {summary: 'The replica of group store at n3 has gone: another loss may take the majority.'}

  - name: one leader changes once, another one three times a minute
    interval: 1m
    input_series:
      - {series: 'csmr_group_leader_changes_total{namespace="shop", group="locks"}', values: '1x10 2x50'}
      - {series: 'csmr_group_leader_changes_total{namespace="shop", group="store"}', values: '1+3x60'}
    alert_rule_test:
      - eval_time: 40m
        alertname: CsmrLeadersChange
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, group: store}
            exp_annotations: {summary: 'The leader of group store changes again and again.'}

  - name: one disk flushes within 10 ms, another one takes longer than 250 ms each tenth time
    interval: 1m
    input_series:
      - {series: 'csmr_wal_sync_duration_seconds_bucket{namespace="shop", pod="quick", le="0.01"}', values: '0+600x40'}
      - {series: 'csmr_wal_sync_duration_seconds_bucket{namespace="shop", pod="quick", le="0.25"}', values: '0+600x40'}
      - {series: 'csmr_wal_sync_duration_seconds_bucket{namespace="shop", pod="quick", le="+Inf"}', values: '0+600x40'}
      - {series: 'csmr_wal_sync_duration_seconds_bucket{namespace="shop", pod="slow", le="0.01"}', values: '0+540x40'}
      - {series: 'csmr_wal_sync_duration_seconds_bucket{namespace="shop", pod="slow", le="0.25"}', values: '0+540x40'}
      - {series: 'csmr_wal_sync_duration_seconds_bucket{namespace="shop", pod="slow", le="+Inf"}', values: '0+600x40'}
    alert_rule_test:
      - eval_time: 30m
        alertname: CsmrDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, pod: slow}
            exp_annotations: {summary: 'One in a hundred flushes of slow takes more than 0.1 s.'}

  - name: calls are served, and later 50 of them are not, all between two looks
    interval: 1m
    input_series:
      - {series: 'csmr_operation_not_served_total{namespace="shop", pod="one", operation="get", outcome="Unavailable"}', values: '0x60'}
      - {series: 'csmr_operation_not_served_total{namespace="shop", pod="one", operation="put", outcome="Unavailable"}', values: '0x20 50x40'}
      - {series: 'csmr_operation_not_served_total{namespace="shop", pod="two", operation="put", outcome="Unavailable"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 15m, alertname: CsmrCallsNotServed, exp_alerts: []}
      - eval_time: 23m
        alertname: CsmrCallsNotServed
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, operation: put, outcome: Unavailable}
            exp_annotations: {summary: 'Calls of put end with Unavailable.'}
      - {eval_time: 40m, alertname: CsmrCallsNotServed, exp_alerts: []}

  - name: a new gateway does not serve calls before anybody has looked at it, another one begins well, and a third one starts again
    interval: 1m
    input_series:
      - {series: 'csmr_operation_not_served_total{namespace="shop", pod="new", operation="put", outcome="Fault"}', values: '_x20 50x40'}
      - {series: 'csmr_operation_not_served_total{namespace="shop", pod="well", operation="get", outcome="Fault"}', values: '_x20 0x40'}
      - {series: 'csmr_operation_not_served_total{namespace="shop", pod="again", operation="take", outcome="Fault"}', values: '7x30 0x30'}
    alert_rule_test:
      - {eval_time: 19m, alertname: CsmrCallsNotServed, exp_alerts: []}
      - eval_time: 23m
        alertname: CsmrCallsNotServed
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, operation: put, outcome: Fault}
            exp_annotations: {summary: 'Calls of put end with Fault.'}
      - {eval_time: 33m, alertname: CsmrCallsNotServed, exp_alerts: []}

  - name: the time of one group is an hour ahead, that of another one is right
    interval: 1m
    input_series:
      - {series: 'csmr_replica_leading{namespace="shop", group="store", silo="n1"}', values: '1x40'}
      - {series: 'csmr_replica_leading{namespace="shop", group="locks", silo="n1"}', values: '1x40'}
      - {series: 'csmr_replica_leading{namespace="shop", group="store", silo="n2"}', values: '0x40'}
      - {series: 'csmr_replica_time_seconds{namespace="shop", group="store", silo="n1"}', values: '3600+60x40'}
      - {series: 'csmr_replica_time_seconds{namespace="shop", group="store", silo="n2"}', values: '3600+60x40'}
      - {series: 'csmr_replica_time_seconds{namespace="shop", group="locks", silo="n1"}', values: '1+60x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CsmrGroupTimeWrong
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, group: store, silo: n1}
            exp_annotations: {summary: 'The time of group store, led by n1, differs by more than a minute.'}

  - name: an access file is changed, and wrong in one pod for good
    interval: 1m
    input_series:
      - {series: 'csmr_access_faulty{namespace="shop", pod="one"}', values: '0x10 1x30'}
      - {series: 'csmr_access_faulty{namespace="shop", pod="two"}', values: '0x10 1x2 0x28'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CsmrAccessFileFaulty
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, pod: one}
            exp_annotations: {summary: 'The changed access file of one has an error.'}

  - name: one certificate comes near its end, another one is renewed
    interval: 1m
    input_series:
      - {series: 'csmr_certificate_remaining_seconds{namespace="shop", pod="one", use="rest"}', values: '1210200-60x180'}
      - {series: 'csmr_certificate_remaining_seconds{namespace="shop", pod="one", use="silos"}', values: '1210200-60x20 7776000-60x160'}
    alert_rule_test:
      - {eval_time: 1h, alertname: CsmrCertificateExpires, exp_alerts: []}
      - eval_time: 3h
        alertname: CsmrCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, pod: one, use: rest}
            exp_annotations: {summary: 'The certificate for rest at one expires within two weeks, or has expired.'}

  - name: the state of one group is large, those of others are small or on disk
    interval: 1m
    input_series:
      - {series: 'csmr_replica_state_bytes{namespace="shop", job="csmr", group="audit", silo="n1"}', values: '1073741824x40'}
      - {series: 'csmr_replica_state_bytes{namespace="shop", job="csmr", group="store", silo="n1"}', values: '1000000x40'}
      - {series: 'csmr_replica_state_bytes{namespace="shop", job="csmr", group="orders", silo="n1"}', values: '9000000000x40'}
      - {series: 'csmr_replica_on_disk{namespace="shop", job="csmr", group="orders", silo="n1"}', values: '1x40'}
      - {series: 'csmr_replica_on_disk{namespace="shop", job="csmr", group="audit", silo="n1"}', values: '0x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CsmrStateLarge
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: audit}
            exp_annotations: {summary: 'The state of group audit has 1GiB in memory. A state machine of your own refuses new data at 1.75 GiB.'}

  - name: the messages of one group are dead, and those of another one wait
    interval: 1m
    input_series:
      - {series: 'csmr_outbox_dead_messages{namespace="shop", job="csmr", group="orders", silo="n1"}', values: '2x20'}
      - {series: 'csmr_outbox_dead_messages{namespace="shop", job="csmr", group="stock", silo="n1"}', values: '0x20'}
      - {series: 'csmr_outbox_oldest_message_age_seconds{namespace="shop", job="csmr", group="orders", silo="n1"}', values: '15x20'}
      - {series: 'csmr_outbox_oldest_message_age_seconds{namespace="shop", job="csmr", group="stock", silo="n1"}', values: '0+60x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CsmrDeadMessages
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: orders}
            exp_annotations: {summary: 'Group orders has 2 dead messages.'}
      - eval_time: 10m
        alertname: CsmrMessagesOld
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: stock}
            exp_annotations: {summary: 'A message of group stock has waited for more than a minute.'}

  - name: the memory of one server fills, and that of another one is full
    interval: 1m
    input_series:
      - {series: 'csmr_memory_fill{namespace="shop", job="csmr", silo="n1"}', values: '0.8x20'}
      - {series: 'csmr_memory_fill{namespace="shop", job="csmr", silo="n2"}', values: '0.5x12 1.1x7'}
    alert_rule_test:
      - eval_time: 15m
        alertname: CsmrMemoryFills
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, silo: n1}
            exp_annotations: {summary: 'A service has 80% of its share of the memory of server n1.'}
      - eval_time: 15m
        alertname: CsmrMemoryFull
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, job: csmr, silo: n2}
            exp_annotations: {summary: 'A service has used up its share of the memory of server n2, and refuses calls.'}

  - name: the disk of one server fills, and that of another one is full
    interval: 1m
    input_series:
      - {series: 'csmr_disk_fill{namespace="shop", job="csmr", silo="n1"}', values: '0.9x20'}
      - {series: 'csmr_disk_fill{namespace="shop", job="csmr", silo="n2"}', values: '0.8x12 1.1x7'}
    alert_rule_test:
      - eval_time: 15m
        alertname: CsmrDiskFills
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, silo: n1}
            exp_annotations: {summary: 'The disk of server n1 has 90% of the data that it may have.'}
      - eval_time: 15m
        alertname: CsmrDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, job: csmr, silo: n2}
            exp_annotations: {summary: 'The disk of server n2 is full.'}

  - name: a later call and a duty keep failing, and others have failed once
    interval: 1m
    input_series:
      - {series: 'csmr_entity_failing_later_calls{namespace="shop", job="csmr", group="orders", silo="n1"}', values: '3x30'}
      - {series: 'csmr_entity_failing_later_calls{namespace="shop", job="csmr", group="stock", silo="n1"}', values: '0x18 1 1 0x10'}
      - {series: 'csmr_loop_failures_total{namespace="shop", job="csmr", loop="leader-due"}', values: '0+60x30'}
      - {series: 'csmr_loop_failures_total{namespace="shop", job="csmr", loop="link"}', values: '0x17 1x12'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CsmrLaterCallsFail
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: orders}
            exp_annotations: {summary: 'The entities of group orders have 3 later calls that fail.'}
      - eval_time: 20m
        alertname: CsmrBackgroundWorkFails
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, loop: leader-due}
            exp_annotations: {summary: 'The background work leader-due keeps failing.'}

  - name: a migration fails, one projection is behind at all gateways, and another one only at a gateway that it has left
    interval: 1m
    input_series:
      - {series: 'csmr_entity_failed_migrations{namespace="shop", job="csmr", group="orders", silo="n1"}', values: '2x20'}
      - {series: 'csmr_entity_failed_migrations{namespace="shop", job="csmr", group="stock", silo="n1"}', values: '0x20'}
      - {series: 'csmr_projection_lag_seconds{namespace="shop", job="csmr", projection="orders", silo="g1"}', values: '0+60x20'}
      - {series: 'csmr_projection_lag_seconds{namespace="shop", job="csmr", projection="stock", silo="g1"}', values: '0+60x20'}
      - {series: 'csmr_projection_lag_seconds{namespace="shop", job="csmr", projection="stock", silo="g2"}', values: '2x20'}
      - {series: 'csmr_projection_failed_rows{namespace="shop", job="csmr", projection="stock", silo="g2"}', values: '3x20'}
      - {series: 'csmr_projection_stopped{namespace="shop", job="csmr", projection="orders", silo="g1"}', values: '1x20'}
      - {series: 'csmr_projection_stopped{namespace="shop", job="csmr", projection="stock", silo="g2"}', values: '0x20'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CsmrProjectionStopped
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, projection: orders}
            exp_annotations: {summary: 'Projection orders cannot go on.'}
      - eval_time: 15m
        alertname: CsmrMigrationFails
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: orders}
            exp_annotations: {summary: 'A migration has failed for 2 entities of group orders.'}
      - eval_time: 15m
        alertname: CsmrProjectionLags
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, projection: orders}
            exp_annotations: {summary: 'The table of projection orders is more than five minutes behind.'}
      - eval_time: 15m
        alertname: CsmrProjectionLacksRows
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, projection: stock}
            exp_annotations: {summary: 'Projection stock cannot write 3 rows.'}

  - name: workflows of one group have failed, and the workers of another one have stopped
    interval: 1m
    input_series:
      - {series: 'csmr_workflow_instances{namespace="shop", job="csmr", group="flows.0", silo="n1", status="failed"}', values: '2x20'}
      - {series: 'csmr_workflow_instances{namespace="shop", job="csmr", group="flows.1", silo="n1", status="failed"}', values: '0x20'}
      - {series: 'csmr_workflow_instances{namespace="shop", job="csmr", group="flows.1", silo="n1", status="running"}', values: '9x20'}
      - {series: 'csmr_workflow_stuck_work{namespace="shop", job="csmr", group="flows.0", silo="n1"}', values: '3x20'}
      - {series: 'csmr_workflow_stuck_work{namespace="shop", job="csmr", group="flows.1", silo="n1"}', values: '0x7 1 1 0x10'}
      - {series: 'csmr_workflow_oldest_work_age_seconds{namespace="shop", job="csmr", group="flows.0", silo="n1"}', values: '15x20'}
      - {series: 'csmr_workflow_oldest_work_age_seconds{namespace="shop", job="csmr", group="flows.1", silo="n1"}', values: '0+60x20'}
    alert_rule_test:
      - eval_time: 4m
        alertname: CsmrWorkflowsFailed
      - eval_time: 10m
        alertname: CsmrWorkflowsFailed
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: flows.0}
            exp_annotations: {summary: 'Group flows.0 has 2 failed workflows.'}
      - eval_time: 6m
        alertname: CsmrWorkflowsWait
      - eval_time: 10m
        alertname: CsmrWorkflowsWait
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: flows.1}
            exp_annotations: {summary: 'A workflow of group flows.1 has waited for a worker for more than a minute.'}
      - eval_time: 9m
        alertname: CsmrWorkflowsStuck
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: flows.0}
            exp_annotations: {summary: 'Workers take 3 steps of group flows.0 again and again, without a result.'}

  - name: the workers of one queue and of one schedule have stopped, and the others keep up
    interval: 1m
    input_series:
      - {series: 'csmr_queue_dead_jobs{namespace="shop", job="csmr", group="mail", silo="n1"}', values: '3x40'}
      - {series: 'csmr_queue_dead_jobs{namespace="shop", job="csmr", group="video", silo="n1"}', values: '0x40'}
      - {series: 'csmr_queue_oldest_job_age_seconds{namespace="shop", job="csmr", group="mail", silo="n1"}', values: '3000+60x40'}
      - {series: 'csmr_queue_oldest_job_age_seconds{namespace="shop", job="csmr", group="video", silo="n1"}', values: '900x40'}
      - {series: 'csmr_schedule_lateness_seconds{namespace="shop", job="csmr", group="nightly", silo="n1"}', values: '0+60x40'}
      - {series: 'csmr_schedule_lateness_seconds{namespace="shop", job="csmr", group="hourly", silo="n1"}', values: '2x40'}
      - {series: 'csmr_schedule_problems{namespace="shop", job="csmr", group="nightly", silo="n1"}', values: '0x40'}
      - {series: 'csmr_schedule_problems{namespace="shop", job="csmr", group="hourly", silo="n1"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CsmrDeadJobs
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: mail}
            exp_annotations: {summary: 'The queues of group mail have 3 dead jobs.'}
      - eval_time: 20m
        alertname: CsmrJobsOld
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: mail}
            exp_annotations: {summary: 'A job of group mail has been due for more than an hour.'}
      - eval_time: 20m
        alertname: CsmrScheduleLate
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: nightly}
            exp_annotations: {summary: 'A run of a schedule in group nightly has been due for more than ten minutes.'}
      - eval_time: 20m
        alertname: CsmrScheduleProblem
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: csmr, group: hourly}
            exp_annotations: {summary: 'The leader of group hourly cannot compute the next time of a schedule.'}

  - name: somebody tries keys, and somebody forgot one once
    interval: 1m
    input_series:
      - {series: 'csmr_rest_refusals_total{namespace="shop", problem="unauthenticated"}', values: '0+300x40'}
      - {series: 'csmr_rest_refusals_total{namespace="shop", problem="forbidden"}', values: '0x10 1x30'}
    alert_rule_test:
      - eval_time: 30m
        alertname: CsmrCallersRefused
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, problem: unauthenticated}
            exp_annotations: {summary: 'Callers are refused again and again: unauthenticated.'}

  - name: one replica takes snapshots, another one does not
    interval: 5m
    input_series:
      - {series: 'csmr_replica_journal_bytes{namespace="shop", group="store", silo="n1"}', values: '3e9 1e8 3e9 1e8 3e9 1e8 3e9 1e8 3e9 1e8 3e9 1e8 3e9 1e8 3e9 1e8 3e9'}
      - {series: 'csmr_replica_journal_bytes{namespace="shop", group="store", silo="n2"}', values: '3e9+1e8x20'}
      - {series: 'csmr_replica_journal_bytes{namespace="shop", group="store", silo="n3"}', values: '3e9+1e8x20'}
      - {series: 'csmr_replica_state_bytes{namespace="shop", group="store", silo="n3"}', values: '5e9x20'}
    alert_rule_test:
      - eval_time: 75m
        alertname: CsmrJournalGrows
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, group: store, silo: n2}
            exp_annotations: {summary: 'The replica of group store at n2 holds 2 GB of the journal for an hour: it takes no snapshots.'}

  - name: the balancer moves a replica to another node
    interval: 1m
    input_series:
      - {series: 'csmr_replica_participating{namespace="shop", group="store", silo="n1"}', values: '1x100'}
      - {series: 'csmr_replica_participating{namespace="shop", group="store", silo="n2"}', values: '1x70 _x30'}
      - {series: 'csmr_replica_participating{namespace="shop", group="store", silo="n3"}', values: '_x69 1x31'}
    alert_rule_test:
      - {eval_time: 95m, alertname: CsmrReplicaGone, exp_alerts: []}

  - name: a slow call ends at one replica, and a call hangs at another
    interval: 1m
    input_series:
      - {series: 'csmr_replica_hanging{namespace="shop", group="hall", silo="n1"}', values: '0x5 1x10'}
      - {series: 'csmr_replica_hanging{namespace="shop", group="hall", silo="n2"}', values: '0x5 1 0x10'}
    alert_rule_test:
      - {eval_time: 6m, alertname: CsmrReplicaHangs, exp_alerts: []}
      - eval_time: 8m
        alertname: CsmrReplicaHangs
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, group: hall, silo: n1}
            exp_annotations: {summary: 'The replica of group hall at n1 hangs in a call.'}

  - name: a call waits for a failover in one group, and for a lost group in another
    interval: 1m
    input_series:
      - series: 'csmr_replica_stuck_seconds{namespace="shop", group="stock", silo="n1", operation="checkpoint", waits_for="hall"}'
        values: '4 stale'
      - series: 'csmr_replica_stuck_seconds{namespace="shop", group="orders", silo="n1", operation="orders.add", waits_for="cache"}'
        values: '4+60x5'
    alert_rule_test:
      - eval_time: 3m
        alertname: CsmrCallStuck
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, group: orders, operation: orders.add, waits_for: cache}
            exp_annotations: {summary: 'A call (orders.add) holds keys of group orders, and waits for group cache.'}

  - name: a wrong replica is replaced in one group, and stays in another
    interval: 1m
    input_series:
      - {series: 'csmr_verify_differences_total{namespace="shop", group="locks"}', values: '0x5 1x30'}
      - {series: 'csmr_replica_differing{namespace="shop", group="locks", silo="n1"}', values: '0x5 1 0x30'}
      - {series: 'csmr_replica_differing{namespace="shop", group="store", silo="n1"}', values: '0x5 1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CsmrReplicaWasWrong
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, group: locks}
            exp_annotations: {summary: 'A verification has found a wrong replica in group locks.'}
      - eval_time: 20m
        alertname: CsmrReplicasDiffer
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, group: store}
            exp_annotations: {summary: 'The replicas of group store have different states: answers may be wrong.'}

  - name: a node is dead, no other one has room, and a store uses up its spare groups
    interval: 1m
    input_series:
      - {series: 'csmr_balance_obstacles{namespace="shop", silo="n1"}', values: '0x5 2x40'}
      - {series: 'csmr_balance_empty_spares{namespace="shop", service="store"}', values: '2x20 1x25'}
    alert_rule_test:
      - {eval_time: 25m, alertname: CsmrBalanceBlocked, exp_alerts: []}
      - {eval_time: 25m, alertname: CsmrSparesLow, exp_alerts: []}
      - eval_time: 40m
        alertname: CsmrBalanceBlocked
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop}
            exp_annotations: {summary: 'The balancer in shop cannot take a step.'}
      - eval_time: 40m
        alertname: CsmrSparesLow
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, service: store}
            exp_annotations: {summary: 'Service store has at most one empty spare group.'}

  - name: the bucket of one cluster refuses, the server of a second one has gone, and a third one failed once
    interval: 1m
    input_series:
      - {series: 'csmr_backup_overdue_seconds{namespace="shop", job="refused", silo="b"}', values: '0x10 0+60x80'}
      - {series: 'csmr_backup_failures_total{namespace="shop", job="refused", silo="b"}', values: '0x10 0+1x80'}
      - {series: 'csmr_backup_overdue_seconds{namespace="shop", job="gone", silo="b"}', values: '0x30'}
      - {series: 'csmr_backup_overdue_seconds{namespace="shop", job="well", silo="b"}', values: '0x10 60 0x80'}
      - {series: 'csmr_backup_failures_total{namespace="shop", job="well", silo="b"}', values: '0x10 1x80'}
    alert_rule_test:
      - {eval_time: 60m, alertname: CsmrBackupOverdue, exp_alerts: []}
      - eval_time: 80m
        alertname: CsmrBackupOverdue
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, job: refused}
            exp_annotations: {summary: 'A backup of refused has been due for more than an hour.'}
      - eval_time: 80m
        alertname: CsmrBackupsFail
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, job: refused}
            exp_annotations: {summary: 'Backups of refused have failed more than once in two hours.'}
      - eval_time: 80m
        alertname: CsmrBackupsGone
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, job: gone}
            exp_annotations: {summary: 'No server of gone makes backups any more.'}

  - name: one seed is down, and one server is cut off from another seed
    interval: 1m
    input_series:
      - {series: 'csmr_seed_voting{namespace="shop", pod="a", seed="n1"}', values: '1x5 0x20'}
      - {series: 'csmr_seed_voting{namespace="shop", pod="a", seed="n2"}', values: '1x25'}
      - {series: 'csmr_seed_voting{namespace="shop", pod="b", seed="n2"}', values: '0x25'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CsmrSeedOut, exp_alerts: []}
      - eval_time: 20m
        alertname: CsmrSeedOut
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, seed: n1}
            exp_annotations: {summary: 'The seed n1 does not vote: without most seeds, no server can start.'}
