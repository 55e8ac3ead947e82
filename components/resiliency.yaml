# The resiliency policy for calls to nodes. It covers requests from applications and the portal, and the gRPC streams between nodes. Those
# streams carry the dapr-stream metadata, so Dapr applies the policy only while it opens a stream.
#
# Sidecar retries are disabled, because nodes have their own retry logic. When a node is down, sidecar retries delay requests and new
# connections by seconds. They can also deliver a write twice. The policy deliberately has no timeout, because each request has its own
# deadline. In addition, the Dapr 1.17 sidecar crashes if a client disconnects during a call that has a timeout policy.
#
# Policies are applied by the calling sidecar, so the sidecar of every application that calls nodes also needs this file.
#
# Dapr does not support wildcards in app IDs, so add a line for each node whose ID is not listed below.
apiVersion: dapr.io/v1alpha1
kind: Resiliency
metadata:
  name: daprdynamo
spec:
  policies:
    retries:
      never:
        policy: constant
        duration: 1s
        maxRetries: 0
  targets:
    apps:
      node-1: { retry: never }
      node-2: { retry: never }
      node-3: { retry: never }
      node-4: { retry: never }
      node-5: { retry: never }
      node-6: { retry: never }
      node-7: { retry: never }
      node-8: { retry: never }
      node-9: { retry: never }
