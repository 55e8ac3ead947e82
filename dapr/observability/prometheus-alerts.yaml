# Alert rules for Prometheus. The nodes and the portal serve their metrics at /metrics. If they have tokens, configure Prometheus to send
# Dynamo:MetricsToken or Portal:MetricsToken as a bearer token (authorization: {credentials_file: ...}).
# The rules distinguish clusters by the labels job and namespace. When one fires, 'daprdynamo status' gives the cause and the remedy.
groups:
  - name: daprdynamo
    rules:
      # Every node exports this metric, and the portal does not. Unlike "up == 0", its absence also covers an empty list of targets.
      # absent() cannot detect the loss of one of several clusters, so the rule first compares with the last day.
      - alert: DynamoAllNodesDown
        expr: |
          (count by (job, namespace) (last_over_time(dynamo_members_suspect[1d])) unless count by (job, namespace) (dynamo_members_suspect))
            or on () absent(dynamo_members_suspect)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape any node of a cluster. Either all nodes are down, or the targets or the token are wrong.
      - alert: DynamoNodeNotReady
        expr: dynamo_ready == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not been ready for ten minutes. Its /healthz/ready gives the reason."
      - alert: DynamoRequestsFail
        expr: |
          sum by (job, namespace) (rate(dynamo_requests_total{dynamo_failed="true"}[5m]))
            / sum by (job, namespace) (rate(dynamo_requests_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: More than 1% of key requests are failing.
      - alert: DynamoMemberDown
        expr: max by (job, namespace) (dynamo_members_suspect) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member has not responded for five minutes. Start or replace it. If most members are lost, run daprdynamo recover.
      - alert: DynamoRemovedMemberRunning
        expr: max by (job, namespace) (dynamo_members_returned) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A member that was removed is running, and may have served clients as a second cluster. Stop it.
      - alert: DynamoDuplicateProcess
        expr: dynamo_problem_severity{kind="duplicate-process"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Two processes run as one member. Run daprdynamo status to find the duplicate, and stop it.
      # A cluster with only one zone is not reported. The delay allows for restarting the nodes with their zones.
      - alert: DynamoZoneLossNotSurvived
        expr: |
          max by (job, namespace) (dynamo_partitions_at_risk) > 0
            and count by (job, namespace) (count by (job, namespace, dynamo_zone) (dynamo_partitions_at_risk)) > 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The loss of one zone would leave {{ $value }} partitions without a majority. 'daprdynamo members' names the zone.
      - alert: DynamoDiskFaulty
        expr: dynamo_disk_faulty > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is stalled or failing. Repair it, or replace the node's volume.
      - alert: DynamoDiskNearlyFull
        # df and the nodes round up, so they show 90% as soon as less than 11% is free.
        expr: dynamo_disk_free_bytes / dynamo_disk_size_bytes < 0.11
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} is at least 90% full. Enlarge the volume, or add nodes.
      - alert: DynamoHintsGrow
        expr: |
          sum by (job, namespace) (dynamo_hints_pending) > 10000 and deriv(sum by (job, namespace) (dynamo_hints_pending)[10m:]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Hints for unreachable members are accumulating. Start or replace those members.
      # A few keys that were written during a sweep are always overdue on a busy cluster.
      - alert: DynamoReapingOverdue
        expr: sum by (job, namespace, member) (dynamo_tombstones_overdue) > 10000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} keeps deleted and expired keys from being reaped. Start, repair or replace that member."
      - alert: DynamoSlow
        expr: histogram_quantile(0.99, sum by (job, namespace, le) (rate(dynamo_request_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The p99 request latency is above 0.5 seconds.
      - alert: DynamoRecordsLost
        expr: |
          sum by (job, namespace) (dynamo_records_lost_unacknowledged) > 0
        labels: {severity: critical}
        annotations:
          summary: A corrupt record could not be restored from any replica. Run 'daprdynamo lost-records'.
      - alert: DynamoBackupOld
        expr: max by (job, namespace) (dynamo_problem_severity{kind="backup-old"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The last complete backup is old. Read the output of the scheduled or continuous 'daprdynamo backup'.
      - alert: DynamoCertificateExpiring
        expr: dynamo_certificates_expiring > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A certificate of {{ $labels.instance }} expires soon, or has expired. The portal or 'daprdynamo status' names it.
      - alert: DynamoTlsBroken
        expr: dynamo_problem_severity{kind=~"tls-handshake-failed|certificate-invalid"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not reconnect after a restart ({{ $labels.kind }}). Run 'daprdynamo status'."
      - alert: DynamoLogEventsDropped
        expr: increase(dynamo_log_events_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping log events ({{ $labels.sink }}). Its console gives the cause."
