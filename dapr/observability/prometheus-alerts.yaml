# Alert rules for Prometheus. The nodes and the portal serve their metrics at /metrics. If Dynamo:ClusterToken or Portal:Token is set,
# configure Prometheus to send it as a bearer token (authorization: {credentials: ...}).
groups:
  - name: daprdynamo
    rules:
      - alert: DynamoRequestsFail
        expr: |
          sum(rate(dynamo_request_duration_seconds_count{dynamo_outcome=~"QuorumNotReached|Overloaded|StoreFull|Failed|NotSupportedYet"}[5m]))
            / sum(rate(dynamo_request_duration_seconds_count[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: More than 1% of key requests are failing.
      - alert: DynamoMemberDown
        expr: max(dynamo_members_suspect) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member has not responded for five minutes. Start, replace or remove it.
      - alert: DynamoDiskFaulty
        expr: dynamo_disk_faulty > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is stalled or failing. Repair it, or replace the node's volume.
      - alert: DynamoHintsGrow
        expr: sum(dynamo_hints_pending) > 10000 and deriv(sum(dynamo_hints_pending)[10m:]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Hints for unreachable members are accumulating. Start or replace those members.
      - alert: DynamoSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(dynamo_request_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The p99 request latency is above 0.5 seconds.
      - alert: DynamoRecordsLost
        expr: sum(increase(dynamo_records_lost_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: A corrupt record could not be restored from any replica. The node's log names its key.
