# For local development. Sidecars find each other by multicast DNS, which needs no other software, and every app may call every other app.
# Nodes find their cluster through Dynamo__Seeds, which lists the app ids of some nodes.
#
# Other machines can reach these apps too, because "dapr run" makes sidecars accept calls from other sidecars on all addresses. On an
# untrusted network, set Dynamo__ClusterToken to protect the connections between nodes and the admin endpoints, and Dynamo__ApiToken to
# protect the keys. Without Portal__Token, the portal exposes only the key API to its sidecar.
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
