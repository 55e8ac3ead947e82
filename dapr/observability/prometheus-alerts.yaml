# Alert rules for Prometheus. A node and the portal serve their metrics at /metrics, behind Dynamo:ClusterToken and Portal:Token when
# those are set: scrape with them as a bearer token (authorization: {credentials: ...}).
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
          summary: More than 1 % of the requests for keys fail.
      - alert: DynamoMemberDown
        expr: max(dynamo_members_suspect) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member has not answered for five minutes. Start it again, or remove it.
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
          summary: Records kept for absent members pile up.
      - alert: DynamoSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(dynamo_request_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One request in a hundred takes longer than half a second.
      - alert: DynamoRecordsLost
        expr: sum(increase(dynamo_records_lost_total[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: A damaged record could not be restored from any replica. The node's log names its key.
