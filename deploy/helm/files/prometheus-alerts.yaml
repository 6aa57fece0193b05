# Alert rules for Prometheus. The job of Claviger's servers is called "claviger".
# The metrics of single nodes need a second job, for /node/metrics.
groups:
  - name: claviger
    rules:
      - alert: ClavigerDown
        expr: up{job="claviger"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Clients cannot take or renew locks there. Look at the log of the server, and start it again.

      - alert: ClavigerNodeDown
        # Every node answers with the numbers of the leader.
        expr: max by (job) (claviger_cluster_nodes_failed) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A node of the cluster does not answer the others
          description: If more nodes fail, clients cannot take locks. `claviger cluster status` names the node.

      - alert: ClavigerNodeUnhealthy
        expr: max by (job) (claviger_cluster_nodes_unhealthy - claviger_cluster_nodes_failed) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A node answers, but confirms no changes or serves no clients"
          description: Stop no other node. `claviger cluster status` names the node and the reason.

      - alert: ClavigerNodeNotReady
        expr: claviger_node_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: It has no leader, or cannot work with it. Its page /node/ready and its log name the reason.

      - alert: ClavigerFrequentElections
        # A rolling restart of seven nodes can cause seven.
        expr: max by (job) (increase(claviger_node_elections_total[30m])) > 7
        labels: {severity: warning}
        annotations:
          summary: "The leader of the cluster changes often"
          description: Each change interrupts the clients. Look for pauses and slow disks. On slow links, raise --election-timeout.

      - alert: ClavigerCertificateExpires
        expr: claviger_node_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.certificate }} of {{ $labels.instance }} expires within 14 days"
          description: Then no new connection succeeds. Renew it, for example with `claviger certs renew`.

      - alert: ClavigerStateDiffers
        # The range keeps the alert through an election.
        expr: max by (job, node) (max_over_time(claviger_cluster_state_differs[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "The state of node {{ $labels.node }} differs from that of the other nodes"
          description: Either side may have lost confirmed changes. Run `claviger cluster check`, and see recovery.md.

      - alert: ClavigerFull
        expr: claviger_full{resource!="share"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.resource }} full"
          description: New requests are refused. Holders can renew and release. `claviger status` names the remedy.

      - alert: ClavigerRecordsNearlyFull
        expr: max by (job, limit) (claviger_records_nearly_full) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The records are near their limit: {{ $labels.limit }}"
          description: At the limit, new records and runs of jobs are refused. `claviger status` names the remedy.

      - alert: ClavigerDiskFull
        expr: claviger_node_disk_full > 0
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }}: disk full"
          description: Free some space there. While the nodes with space are no majority, the cluster refuses new locks and records.

      - alert: ClavigerShareFull
        expr: claviger_full{resource="share"} > 0
        labels: {severity: warning}
        annotations:
          summary: "One host or identity has used up its share of the memory of {{ $labels.instance }}"
          description: Its new requests are refused. Other hosts are served. `claviger sessions` shows who holds the most.

      - alert: ClavigerDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(claviger_confirm_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} needs more than 0.5 s to confirm a change"
          description: Clients wait that long for each lock. Look at the disk, and in a cluster at the network.

      - alert: ClavigerLocksLost
        expr: sum by (instance) (increase(claviger_grants_ended_total{cause=~"lease_expired|session_expired"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} lost locks"
          description: The server did not hear from them in time. `claviger history` names the locks and the clients.

      # If a job's trouble changes, its alert goes on until the next one fires. Otherwise it would be reported as resolved.
      - alert: ClavigerJobOverdue
        expr: >-
          max by (job, name) (claviger_job_overdue) > 0
          or max by (job, name) (ALERTS{alertname="ClavigerJobOverdue", alertstate="firing"})
          and max by (job, name) (claviger_job_failed) > 0
          unless on (job, name) ALERTS{alertname=~"ClavigerJobFailed.*", alertstate="firing"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The job {{ $labels.name }} is overdue"
          description: Its scheduler has not started it, or it hangs. `claviger once check` says since when.

      - alert: ClavigerJobFailed
        expr: >-
          max by (job, name) (claviger_job_failed) > 0 unless max by (job, name) (claviger_job_failed_once) > 0
          or max by (job, name) (ALERTS{alertname="ClavigerJobFailed", alertstate="firing"})
          and max by (job, name) (claviger_job_overdue) > 0
          unless on (job, name) ALERTS{alertname=~"ClavigerJobOverdue", alertstate="firing"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The job {{ $labels.name }} has failed"
          description: No host has taken over. `claviger once check` names the host and the exit status.

      - alert: ClavigerJobFailedOnce
        # It also goes on during the next run, while the last success is the one from before the failure.
        expr: >-
          max by (job, name) (claviger_job_failed_once) > 0
          or max by (job, name) (ALERTS{alertname="ClavigerJobFailedOnce", alertstate="firing"})
          and max by (job, name) (claviger_job_last_success_timestamp_seconds)
          == max by (job, name) (last_over_time((claviger_job_last_success_timestamp_seconds and claviger_job_failed_once > 0)[70m:1m]))
          unless on (job, name) (ALERTS{alertname=~"ClavigerJob.*", severity="critical", alertstate="firing"} or claviger_job_muted > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "One run of the frequent job {{ $labels.name }} has failed"
          description: Its next run follows within an hour. `claviger once check` names the host and the exit status.

      - alert: ClavigerJobWarning
        expr: >-
          max by (job, name) (claviger_job_warning) > 0
          or max by (job, name) (ALERTS{alertname="ClavigerJobWarning", alertstate="firing"})
          and max by (job, name) (claviger_job_failed + claviger_job_overdue) > 0
          unless on (job, name) ALERTS{alertname=~"ClavigerJob(Failed.*|Overdue)", alertstate="firing"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The job {{ $labels.name }} has a broken host, or two schedules"
          description: The job itself still succeeds. `claviger once check` names the cause.

      - alert: ClavigerJobMissedRuns
        # The gauge stays up for weeks, so only a rise counts. Prometheus may have been down with the hosts.
        expr: >-
          max by (job, name) (claviger_job_missed_runs)
          > (max by (job, name) (claviger_job_missed_runs offset 1h) or 0 * max by (job, name) (claviger_job_missed_runs))
          unless max by (job, name) (max_over_time(claviger_job_muted[1h]) + claviger_job_failed) > 0
        labels: {severity: warning}
        annotations:
          summary: "Runs of the job {{ $labels.name }} were missed, or have failed"
          description: A later run has started since. `claviger once check` names their keys.

      - alert: ClavigerJobKeepsFailing
        # Each new attempt of a frequent job resets the alerts above.
        expr: >-
          max by (job, name) (changes(claviger_job_failed[1h]) + changes(claviger_job_overdue[1h])) > 4
          and time() - max by (job, name) (claviger_job_last_success_timestamp_seconds) > 3600
          unless max by (job, name) (claviger_job_muted + claviger_job_failed_once) > 0
        labels: {severity: critical}
        annotations:
          summary: "The job {{ $labels.name }} starts, but has not succeeded for an hour"
          description: Each run fails or hangs until the next one. `claviger once ls` lists them.

      - alert: ClavigerJobsOmitted
        expr: max by (job) (claviger_jobs_omitted_troubled) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} overdue or failed jobs have no alert of their own"
          description: The metrics have room for 1,000 jobs. `claviger once check` lists all. Retire those that no longer run.

      - alert: ClavigerJobsUnknown
        # Only NaN differs from itself.
        expr: claviger_jobs_omitted != claviger_jobs_omitted
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read the state of the jobs"
          description: An overdue job would raise no alert. Look at its log and its load.

      - alert: ClavigerLongQueue
        # Stand-bys are not blocked. Their number can be unknown.
        expr: (claviger_lock_waiters - (claviger_lock_standbys >= 0) or claviger_lock_waiters) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} have waited for locks for 30 minutes"
          description: >-
            The console shows which locks block them. `claviger why NAME` explains one lock.
            A busy limit also raises this alert, which is harmless as long as its queue moves.

      - alert: ClavigerWrongPasswords
        expr: increase(claviger_passwords_wrong_total[10m]) > 20
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses wrong passwords"
          description: A client has an old password, or somebody guesses. `claviger history` has the addresses.

      - alert: ClavigerMemoryLow
        expr: >-
          sum by (instance) (jvm_memory_used_bytes{job="claviger", area="heap"})
          / sum by (instance) (jvm_memory_max_bytes{job="claviger", area="heap"}) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 90 % of its heap"
          description: New requests are refused when the memory for clients is full. Set a larger heap with CLAVIGER_JAVA_OPTS.

      - alert: ClavigerFilesLow
        expr: process_files_open_files{job="claviger"} / process_files_max_files{job="claviger"} > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has nearly as many open files as it may have"
          description: Each connection needs one. Raise the limit with `ulimit -n`.
