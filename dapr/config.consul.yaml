# For local development with Consul (consul agent -dev). Sidecars register with Consul and find each other there, and every local app may
# call every other app. Nodes started with Dynamo__Discovery=Consul need no seeds. For several hosts, use config.yaml.
#
# An agent started with -dev loses its registrations when it restarts, and sidecars register only once. After you restart the agent, restart
# the sidecars and nodes too. While its Consul agent is down, a sidecar fails every new call with 500, even a call to its own node. Existing
# connections between nodes stay open, so nodes keep replicating and keep serving clients that call them directly. See src/docs/dapr.md.
#
# To export the sidecars' traces to an OpenTelemetry collector, add this under spec:
#   tracing: { samplingRate: "1", otel: { endpointAddress: "localhost:4317", isSecure: false, protocol: grpc } }
apiVersion: dapr.io/v1alpha1
kind: Configuration
metadata:
  name: daprdynamo
spec:
  nameResolution:
    component: consul
    configuration:
      client:
        address: 127.0.0.1:8500
      selfRegister: true
      selfDeregister: true
      # Without the cache, every call queries the Consul agent first.
      useCache: true
      daprPortMetaKey: DAPR_PORT
      # Identifies storage nodes: with Dynamo__Discovery=Consul, a node contacts every service that has this tag.
      tags:
        - daprdynamo
      # The Consul agent runs these checks on the same host, so the sidecar and the node can listen on loopback.
      checks:
        # Consul deregisters the service when its sidecar has been down for a minute. If only the node is down, the registration stays. This
        # matters because a sidecar registers only once, at startup: without the registration, peers could not find the restarted node.
        - name: Dapr sidecar
          checkID: "sidecar:${APP_ID}"
          interval: 5s
          timeout: 5s
          http: http://127.0.0.1:${DAPR_HTTP_PORT}/v1.0/healthz/outbound
          deregisterCriticalServiceAfter: 1m
        # Checks only that the node is listening, because peers must be able to call a node before it can become ready. This is a TCP check
        # because the port accepts only HTTP/2, and Consul's HTTP checks do not use HTTP/2.
        - name: Node
          checkID: "node:${APP_ID}"
          interval: 5s
          timeout: 5s
          tcp: "127.0.0.1:${APP_PORT}"
  metric:
    http:
      increasedCardinality: false
