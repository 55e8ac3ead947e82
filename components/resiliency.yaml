# How sidecars carry what nodes are asked: requests of applications and the portal, and the links between nodes, which are gRPC streams.
# For a stream that says it is one, by the metadata dapr-stream, all this holds for its opening alone.
#
# Retries are the nodes' own: a sidecar that tries again keeps a request or a new link waiting for seconds when a node is dead, and may
# deliver a write twice. There is no timeout on purpose: each request carries a deadline of its own, and Dapr 1.17's sidecar crashes when
# a client hangs up during a call that has a timeout here.
#
# A policy applies in the calling sidecar, so the sidecar of every application that calls nodes needs this file too.
#
# Dapr has no pattern for app ids: a node that joins under another name needs a line of its own here.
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
