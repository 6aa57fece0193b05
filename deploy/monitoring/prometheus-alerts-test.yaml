# Tests of the alert rules: promtool test rules prometheus-alerts-test.yaml
rule_files: [../helm/files/prometheus-alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="claviger", instance="lock-1"}', values: "1 1 0 0 0"}
      - {series: 'claviger_grants_ended_total{instance="lock-1", cause="session_expired"}', values: "4 4 5 5 5"}
      - {series: 'claviger_grants_ended_total{instance="lock-1", cause="released"}', values: "0+100x5"}
      - {series: 'claviger_lock_waiters{instance="lock-1"}', values: "0 1x40"}
      - {series: 'claviger_cluster_nodes_failed{job="claviger", instance="lock-1"}', values: "0 0 1 1 1"}
      - {series: 'claviger_cluster_nodes_failed{job="claviger", instance="lock-2"}', values: "0 0 1 1 1"}
      - {series: 'claviger_confirm_seconds_bucket{instance="lock-1", le="0.3"}', values: "0x40"}
      - {series: 'claviger_confirm_seconds_bucket{instance="lock-1", le="1.0"}', values: "0+60x40"}
      - {series: 'claviger_confirm_seconds_bucket{instance="lock-1", le="+Inf"}', values: "0+60x40"}
      - {series: 'claviger_full{instance="lock-1", resource="disk"}', values: "0 0 1 1 0"}
      - {series: 'claviger_node_disk_full{instance="lock-2", node="b"}', values: "0 0 1 1 0"}
      - {series: 'claviger_full{instance="lock-1", resource="memory"}', values: "0 0 0 0 0"}
      - {series: 'claviger_full{instance="lock-1", resource="share"}', values: "0 1 1 0 0"}
    alert_rule_test:
      - alertname: ClavigerShareFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: lock-1, resource: share}
            exp_annotations:
              summary: One host or identity has used up its share of the memory of lock-1
              description: Its new requests are refused. Other hosts are served. `claviger sessions` shows who holds the most.
      - {alertname: ClavigerFull, eval_time: 1m}
      - alertname: ClavigerFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: lock-1, resource: disk}
            exp_annotations:
              summary: "lock-1: disk full"
              description: New requests are refused. Holders can renew and release. `claviger status` names the remedy.
      - {alertname: ClavigerFull, eval_time: 4m}
      - {alertname: ClavigerDiskFull, eval_time: 1m}
      - alertname: ClavigerDiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: lock-2, node: b}
            exp_annotations:
              summary: "Node b: disk full"
              description: Free some space there. While the nodes with space are no majority, the cluster refuses new locks and records.
      - {alertname: ClavigerDiskFull, eval_time: 4m}
      - {alertname: ClavigerNodeDown, eval_time: 1m}
      - alertname: ClavigerNodeDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: claviger}
            exp_annotations:
              summary: A node of the cluster does not answer the others
              description: If more nodes fail, clients cannot take locks. `claviger cluster status` names the node.
      - {alertname: ClavigerDiskSlow, eval_time: 5m}
      - alertname: ClavigerDiskSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, instance: lock-1}
            exp_annotations:
              summary: lock-1 needs more than 0.5 s to confirm a change
              description: Clients wait that long for each lock. Look at the disk, and in a cluster at the network.
      - {alertname: ClavigerDown, eval_time: 1m}
      - alertname: ClavigerDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: claviger, instance: lock-1}
            exp_annotations:
              summary: lock-1 does not answer
              description: Clients cannot take or renew locks there. Look at the log of the server, and start it again.
      - {alertname: ClavigerLocksLost, eval_time: 1m}
      - alertname: ClavigerLocksLost
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: lock-1}
            exp_annotations:
              summary: Clients of lock-1 lost locks
              description: The server did not hear from them in time. `claviger history` names the locks and the clients.
      - {alertname: ClavigerLongQueue, eval_time: 20m}
      - alertname: ClavigerLongQueue
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, instance: lock-1}
            exp_annotations:
              summary: Clients of lock-1 have waited for locks for 30 minutes
              description: >-
                The console shows which locks block them. `claviger why NAME` explains one lock.
                A busy limit also raises this alert, which is harmless as long as its queue moves.

  - interval: 1m
    input_series:
      - {series: 'claviger_cluster_state_differs{job="claviger", instance="lock-1", node="a"}', values: 0x12}
      - {series: 'claviger_cluster_state_differs{job="claviger", instance="lock-1", node="b"}', values: 0 0 1 1 0 1 0x6}
      - {series: 'claviger_cluster_state_differs{job="claviger", instance="lock-2", node="b"}', values: 0 0 1 1 0 1 0x6}
    alert_rule_test:
      - {alertname: ClavigerStateDiffers, eval_time: 1m}
      - alertname: ClavigerStateDiffers
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: claviger, node: b}
            exp_annotations:
              summary: The state of node b differs from that of the other nodes
              description: Either side may have lost confirmed changes. Run `claviger cluster check`, and see recovery.md.
      - {alertname: ClavigerStateDiffers, eval_time: 12m}
  - interval: 1m
    input_series:
      - {series: 'claviger_job_overdue{instance="lock-1", name="backup"}', values: "0 0 1x9 0x70"}
      - {series: 'claviger_job_overdue{instance="lock-2", name="backup"}', values: "0 0 1x9 0x70"}
      - {series: 'claviger_job_failed{name="invoice"}', values: "0 1x80"}
      - {series: 'claviger_job_failed{name="retried"}', values: "0 1 0x80"}
      - {series: 'claviger_job_failed{name="poll"}', values: "0x50 1 0 0 1 0 0 1 0 0 1 0x20"}
      - {series: 'claviger_job_overdue{name="poll"}', values: "0x80"}
      - {series: 'claviger_job_last_success_timestamp_seconds{name="poll"}', values: "0x80"}
      - {series: 'claviger_job_failed{name="flaky"}', values: "0x50 1 0 0 1 0 0 1 0 0 1 0x20"}
      - {series: 'claviger_job_overdue{name="flaky"}', values: "0x80"}
      - {series: 'claviger_job_last_success_timestamp_seconds{name="flaky"}', values: "0+60x80"}
      - {series: 'claviger_jobs_omitted{instance="shop-1"}', values: "NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN"}
      - {series: 'claviger_jobs_omitted{instance="lock-1"}', values: "7x80"}
    alert_rule_test:
      - {alertname: ClavigerJobOverdue, eval_time: 2m, exp_alerts: []}
      - {alertname: ClavigerJobOverdue, eval_time: 13m, exp_alerts: []}
      - alertname: ClavigerJobOverdue
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, name: backup}
            exp_annotations:
              summary: The job backup is overdue
              description: Its scheduler has not started it, or it hangs. `claviger once check` says since when.
      - {alertname: ClavigerJobFailed, eval_time: 5m, exp_alerts: []}
      - alertname: ClavigerJobFailed
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, name: invoice}
            exp_annotations:
              summary: The job invoice has failed
              description: No host has taken over. `claviger once check` names the host and the exit status.
      - {alertname: ClavigerJobKeepsFailing, eval_time: 55m, exp_alerts: []}
      - alertname: ClavigerJobKeepsFailing
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: critical, name: poll}
            exp_annotations:
              summary: The job poll starts, but has not succeeded for an hour
              description: Each run fails or hangs until the next one. `claviger once ls` lists them.
      - {alertname: ClavigerJobsUnknown, eval_time: 9m, exp_alerts: []}
      - alertname: ClavigerJobsUnknown
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, instance: shop-1}
            exp_annotations:
              summary: shop-1 cannot read the state of the jobs
              description: An overdue job would raise no alert. Look at its log and its load.
  - interval: 1m
    input_series:
      - {series: 'claviger_cluster_nodes_failed{job="claviger", instance="lock-1"}', values: "1 1 1 0 0 0"}
      - {series: 'claviger_cluster_nodes_unhealthy{job="claviger", instance="lock-1"}', values: "1 1 1 1 1 1"}
      - {series: 'claviger_node_ready{instance="lock-1"}', values: "1 0 1 0 0 0"}
      - {series: 'claviger_node_elections_total{job="nodes", instance="lock-1"}', values: "1x30 2 3 4 1x30 2+1x10"}
      - {series: 'claviger_node_certificate_expiry_timestamp_seconds{instance="lock-1", certificate="server"}', values: "1209750x5"}
    alert_rule_test:
      - {alertname: ClavigerNodeUnhealthy, eval_time: 2m}
      - alertname: ClavigerNodeUnhealthy
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: claviger}
            exp_annotations:
              summary: A node answers, but confirms no changes or serves no clients
              description: Stop no other node. `claviger cluster status` names the node and the reason.
      - {alertname: ClavigerNodeNotReady, eval_time: 3m}
      - alertname: ClavigerNodeNotReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, instance: lock-1}
            exp_annotations:
              summary: lock-1 is not ready
              description: It has no leader, or cannot work with it. Its page /node/ready and its log name the reason.
      - {alertname: ClavigerFrequentElections, eval_time: 40m}
      - alertname: ClavigerFrequentElections
        eval_time: 75m
        exp_alerts:
          - exp_labels: {severity: warning, job: nodes}
            exp_annotations:
              summary: The leader of the cluster changes often
              description: Each change interrupts the clients. Look for pauses and slow disks. On slow links, raise --election-timeout.
      - {alertname: ClavigerCertificateExpires, eval_time: 2m}
      - alertname: ClavigerCertificateExpires
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: lock-1, certificate: server}
            exp_annotations:
              summary: The certificate server of lock-1 expires within 14 days
              description: Then no new connection succeeds. Renew it, for example with `claviger certs renew`.
  - interval: 1m
    input_series:
      - {series: 'claviger_lock_waiters{instance="standing-by"}', values: "2x70"}
      - {series: 'claviger_lock_standbys{instance="standing-by"}', values: "0 2x69"}
      - {series: 'claviger_lock_waiters{instance="blocked-too"}', values: "3x70"}
      - {series: 'claviger_lock_standbys{instance="blocked-too"}', values: "2x20 NaN 2x48"}
    alert_rule_test:
      - {alertname: ClavigerLongQueue, eval_time: 29m}
      - alertname: ClavigerLongQueue
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, instance: blocked-too}
            exp_annotations:
              summary: Clients of blocked-too have waited for locks for 30 minutes
              description: >-
                The console shows which locks block them. `claviger why NAME` explains one lock.
                A busy limit also raises this alert, which is harmless as long as its queue moves.
  - interval: 1m
    input_series:
      - {series: 'claviger_job_warning{name="export"}', values: "1x9 0x5"}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples: [{labels: 'ALERTS{alertname="ClavigerJobWarning", alertstate="firing", name="export", severity="warning"}', value: 1}]
      - {expr: ALERTS, eval_time: 11m}
  - interval: 1m
    input_series:
      - {series: 'claviger_job_missed_runs{name="logs"}', values: "0x9 2x90"}
      - {series: 'claviger_job_muted{name="logs"}', values: "0x100"}
      # The first start after a pause, before the end of its mute.
      - {series: 'claviger_job_missed_runs{name="paused"}', values: "0x9 2x90"}
      - {series: 'claviger_job_muted{name="paused"}', values: "1x11 0x88"}
      - {series: 'claviger_job_failed{name="logs"}', values: "0x100"}
      - {series: 'claviger_job_failed{name="paused"}', values: "0x100"}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 9m}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples: [{labels: 'ALERTS{alertname="ClavigerJobMissedRuns", alertstate="firing", name="logs", severity="warning"}', value: 1}]
      - {expr: ALERTS, eval_time: 75m}
  - interval: 1m
    input_series:
      # A job for each quarter of an hour, whose second run fails too.
      - {series: 'claviger_job_failed{name="sync"}', values: "1x14 0 1x14 0x40"}
      - {series: 'claviger_job_failed_once{name="sync"}', values: "1x14 0x56"}
      # A job that has kept failing, and is muted after 65 minutes.
      - {series: 'claviger_job_failed{name="poll"}', values: "0x50 1 0 0 1 0 0 1 0 0 1 0x20"}
      - {series: 'claviger_job_overdue{name="poll"}', values: "0x80"}
      - {series: 'claviger_job_failed_once{name="poll"}', values: "0x80"}
      - {series: 'claviger_job_muted{name="poll"}', values: "0x64 1x15"}
      - {series: 'claviger_job_last_success_timestamp_seconds{name="poll"}', values: "0x80"}
      - {series: 'claviger_jobs_omitted_troubled{job="claviger", instance="lock-1"}', values: "0x30 7x9 0x30"}
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 14m
        exp_samples: [{labels: 'ALERTS{alertname="ClavigerJobFailedOnce", alertstate="firing", name="sync", severity="warning"}', value: 1}]
      - expr: ALERTS{alertstate="firing"}
        eval_time: 22m
        exp_samples: [{labels: 'ALERTS{alertname="ClavigerJobFailed", alertstate="firing", name="sync", severity="critical"}', value: 1}]
      - expr: ALERTS{alertstate="firing"}
        eval_time: 64m
        exp_samples: [{labels: 'ALERTS{alertname="ClavigerJobKeepsFailing", alertstate="firing", name="poll", severity="critical"}', value: 1}]
      - {expr: ALERTS, eval_time: 66m}
    alert_rule_test:
      - alertname: ClavigerJobsOmitted
        eval_time: 37m
        exp_alerts:
          - exp_labels: {severity: critical, job: claviger}
            exp_annotations:
              summary: 7 overdue or failed jobs have no alert of their own
              description: The metrics have room for 1,000 jobs. `claviger once check` lists all. Retire those that no longer run.

  - interval: 1m
    input_series:
      # The second run begins after 15 minutes, and fails 5 minutes later. For the job "heals", it succeeds.
      - {series: 'claviger_job_failed{name="worse"}', values: "0 1x13 0x4 1x20"}
      - {series: 'claviger_job_failed_once{name="worse"}', values: "0 1x13 0x25"}
      - {series: 'claviger_job_last_success_timestamp_seconds{name="worse"}', values: "0x40"}
      - {series: 'claviger_job_failed{name="heals"}', values: "0 1x13 0x25"}
      - {series: 'claviger_job_failed_once{name="heals"}', values: "0 1x13 0x25"}
      - {series: 'claviger_job_last_success_timestamp_seconds{name="heals"}', values: "0x19 1200x20"}
      # A stand-by succeeds between the scrape of the failure and the evaluation of the rule.
      - {series: 'claviger_job_failed_once{name="quick"}', values: "0x4 1 0x35"}
      - {series: 'claviger_job_last_success_timestamp_seconds{name="quick"}', values: "0x5 290x35"}
      # A late start fails, a failed job becomes overdue, and a job with a broken host fails.
      - {series: 'claviger_job_overdue{name="late"}', values: "1x19 0x20"}
      - {series: 'claviger_job_failed{name="late"}', values: "0x19 1x20"}
      - {series: 'claviger_job_overdue{name="gone"}', values: "0x19 1x20"}
      - {series: 'claviger_job_failed{name="gone"}', values: "1x19 0x20"}
      - {series: 'claviger_job_warning{name="host"}', values: "1x19 0x20"}
      - {series: 'claviger_job_overdue{name="host"}', values: "0x40"}
      - {series: 'claviger_job_failed{name="host"}', values: "0x19 1x20"}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailedOnce", name="worse"}', value: 1}
          - {labels: '{alertname="ClavigerJobFailedOnce", name="heals"}', value: 1}
          - {labels: '{alertname="ClavigerJobOverdue", name="late"}', value: 1}
          - {labels: '{alertname="ClavigerJobFailed", name="gone"}', value: 1}
          - {labels: '{alertname="ClavigerJobWarning", name="host"}', value: 1}
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailedOnce", name="worse"}', value: 1}
          - {labels: '{alertname="ClavigerJobOverdue", name="late"}', value: 1}
          - {labels: '{alertname="ClavigerJobFailed", name="gone"}', value: 1}
          - {labels: '{alertname="ClavigerJobWarning", name="host"}', value: 1}
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailedOnce", name="worse"}', value: 1}
          - {labels: '{alertname="ClavigerJobOverdue", name="late"}', value: 1}
          - {labels: '{alertname="ClavigerJobOverdue", name="gone"}', value: 1}
          - {labels: '{alertname="ClavigerJobWarning", name="host"}', value: 1}
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 28m
        exp_samples:
          - {labels: '{alertname="ClavigerJobFailed", name="worse"}', value: 1}
          - {labels: '{alertname="ClavigerJobFailed", name="late"}', value: 1}
          - {labels: '{alertname="ClavigerJobOverdue", name="gone"}', value: 1}
          - {labels: '{alertname="ClavigerJobFailed", name="host"}', value: 1}

  - interval: 1m
    input_series:
      - {series: 'claviger_records_nearly_full{job="claviger", instance="lock-1", limit="heap"}', values: "0 1x9 0"}
      - {series: 'claviger_records_nearly_full{job="claviger", instance="lock-2", limit="heap"}', values: "0 1x9 0"}
      - {series: 'claviger_records_nearly_full{job="claviger", instance="lock-1", limit="count"}', values: "0x11"}
    alert_rule_test:
      - {alertname: ClavigerRecordsNearlyFull, eval_time: 5m}
      - alertname: ClavigerRecordsNearlyFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: claviger, limit: heap}
            exp_annotations:
              summary: "The records are near their limit: heap"
              description: At the limit, new records and runs of jobs are refused. `claviger status` names the remedy.
      - {alertname: ClavigerRecordsNearlyFull, eval_time: 11m}
