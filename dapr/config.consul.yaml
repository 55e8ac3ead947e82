# For local development with Consul. Sidecars register with Consul and find each other there, and every local app may
# call every other app. Nodes started with Dynamo__Discovery=Consul find each other through Consul, so they do not need Dynamo__Seeds. For
# several hosts, use config.yaml.
#
# A sidecar registers only once. If that fails, or the agent loses the registration, a node with Dynamo__Discovery=Consul registers its
# sidecar again. While its Consul agent is down, a sidecar returns status 500 for every new call, even a call to the sidecar's
# own node. Existing connections between nodes stay open, so nodes keep replicating and keep serving clients that call them directly. See
# src/docs/dapr.md.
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
      # With Dynamo__Discovery=Consul, a node finds the other nodes by looking up the Consul services that have this tag.
      tags:
        - daprdynamo
      # The Consul agent runs these checks on the same host, so the sidecar and the node can listen on loopback.
      # Their IDs include the address, because other sidecars notice the removal of an old registration only if its checks go with it.
      checks:
        # Consul deregisters the service when its sidecar has been down for a minute. If only the node is down, the registration must stay,
        # so that other nodes can find the node after it restarts. The sidecar would not register it again, because a sidecar registers only
        # at startup.
        - name: Dapr sidecar
          checkID: "sidecar:${APP_ID}:${HOST_ADDRESS}"
          interval: 5s
          timeout: 5s
          http: http://127.0.0.1:${DAPR_HTTP_PORT}/v1.0/healthz/outbound
          deregisterCriticalServiceAfter: 1m
        # Checks that the node is listening, not that it is ready: a node becomes ready only after other nodes can call it. This is a TCP
        # check because the port accepts only HTTP/2, and Consul's HTTP checks do not use HTTP/2.
        - name: Node
          checkID: "node:${APP_ID}:${HOST_ADDRESS}"
          interval: 5s
          timeout: 5s
          tcp: "127.0.0.1:${APP_PORT}"
  metric:
    http:
      increasedCardinality: false
