# For several hosts, each with a Consul agent, and with mTLS between the sidecars. A node is reached through its sidecar alone and
# listens on loopback.
#
# src/docs/dapr.md has the commands for sentry, the nodes and the portal, under "Several hosts with mTLS".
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
  # Sidecars show each other certificates that Dapr's sentry signs: one on each host, all with the same credentials.
  mtls:
    enabled: true
  # Only nodes and the portal may call everything; an application that uses the store gets the key API and the list of nodes. Only a
  # certificate tells who calls: without mTLS Dapr applies defaultAction to every call, and nothing passes; config.consul.yaml is for
  # that. With mTLS or without, Dynamo__ClusterToken keeps strangers from the links between nodes and the admin endpoints.
  #
  # Links are the gRPC method /daprdynamo.peer.v1.PeerLinks/Open. An operation of that name would have no effect here: for an application
  # that takes HTTP, sidecars keep the names of operations in small letters and look gRPC methods up as they are written. So
  # defaultAction alone decides who may open links.
  #
  # Dapr has no pattern for app ids: a node that joins under another name needs a line of its own here. The trust domain is the one
  # that a sidecar's certificate gets; sentry's own --trust-domain is another, and stays what it is by default.
  accessControl:
    defaultAction: deny
    trustDomain: public
    policies:
      - { appId: node-1, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-2, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-3, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-4, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-5, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-6, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-7, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-8, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: node-9, defaultAction: allow, trustDomain: public, namespace: default }
      - { appId: portal, defaultAction: allow, trustDomain: public, namespace: default }
      - appId: my-app
        defaultAction: deny
        trustDomain: public
        namespace: default
        operations:
          - name: /v1/**
            httpVerb: ["GET", "HEAD", "POST", "PUT", "DELETE"]
            action: allow
          # The client discovers the other nodes here. Without it, it cannot fail over to them.
          - name: /nodes
            httpVerb: ["GET"]
            action: allow
