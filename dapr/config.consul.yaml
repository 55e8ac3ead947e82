# For a laptop with Consul (consul agent -dev): sidecars register themselves and find each other there, and every local app may
# call every other. Nodes started with Dynamo__Discovery=Consul need no seeds. config.yaml is the same for several hosts.
#
# An agent started with -dev forgets everything when it restarts, and sidecars register only once: restart the sidecars and nodes too.
# While its Consul agent is down, a sidecar fails every new call with 500, even one to its own node. Open links between nodes stay open,
# so nodes keep replicating and serve clients that call them directly. See src/docs/dapr.md.
#
# Where a collector runs, sidecars send it their part of each trace too, with this under spec:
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
      # Without it every single call asks the Consul agent first.
      useCache: true
      daprPortMetaKey: DAPR_PORT
      # Marks storage nodes: Dynamo__Discovery=Consul asks every service that has it.
      tags:
        - daprdynamo
      # The agent that makes the checks is on this host, and so are sidecar and node: both listen on loopback.
      checks:
        # An entry goes when its sidecar has been away for a minute. Not when its node has: a sidecar registers once, and beside a living
        # one a node that comes back later could never be found again.
        - name: Dapr sidecar
          checkID: "sidecar:${APP_ID}"
          interval: 5s
          timeout: 5s
          http: http://127.0.0.1:${DAPR_HTTP_PORT}/v1.0/healthz/outbound
          deregisterCriticalServiceAfter: 1m
        # Whether the node listens, not whether it is ready: a node becomes ready by the calls of others. Its sidecar's port speaks HTTP/2
        # alone, which Consul's HTTP checks do not.
        - name: Node
          checkID: "node:${APP_ID}"
          interval: 5s
          timeout: 5s
          tcp: "127.0.0.1:${APP_PORT}"
  metric:
    http:
      increasedCardinality: false
