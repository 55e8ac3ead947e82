# For local development. Sidecars find each other by multicast DNS, which needs no other software. Every app may call every other app.
# Nodes find their cluster through Dynamo__Seeds, which lists the app IDs of some nodes.
#
# Other machines can reach these apps too, because with "dapr run", each sidecar listens for other sidecars on all network interfaces. On an
# untrusted network, set two tokens. Dynamo__ClusterToken protects the admin endpoints and the connections between nodes. Dynamo__ApiToken
# protects the keys. If Portal__Token is not set, callers that go through the portal's sidecar can reach only the key API (/v1).
#
# To export the sidecars' traces to an OpenTelemetry collector, add this under spec:
#   tracing: { samplingRate: "1", otel: { endpointAddress: "localhost:4317", isSecure: false, protocol: grpc } }
apiVersion: dapr.io/v1alpha1
kind: Configuration
metadata:
  name: daprdynamo
spec:
  nameResolution:
    component: mdns
  metric:
    http:
      increasedCardinality: false
