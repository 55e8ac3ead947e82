# For several hosts, each with a Consul agent, and with mTLS between the sidecars. Nodes listen on loopback and are reachable only through
# their sidecars.
#
# src/docs/dapr.md has the commands for sentry, the nodes and the portal, under "Several hosts with mTLS".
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
  # Sidecars authenticate each other with certificates signed by Dapr Sentry. Run Sentry on each host, with the same credentials.
  mtls:
    enabled: true
  # Nodes and the portal may call every route. Applications may call only the key API and the list of nodes. Dapr identifies callers by
  # their certificates, so without mTLS it recognizes no caller and denies every call (defaultAction). To run without mTLS, use
  # config.consul.yaml. With or without mTLS, Dynamo__ClusterToken protects the admin endpoints and the connections between nodes.
  #
  # Nodes connect to each other with the gRPC method /daprdynamo.peer.v1.PeerLinks/Open. Only the calling app's defaultAction controls
  # access to this method. Listing the method under "operations" has no effect, because the name never matches. The sidecar of an HTTP app
  # converts the listed names to lower case, but then compares them with gRPC method names case-sensitively.
  #
  # Dapr does not support wildcards in app IDs, so add a line for each node whose ID is not listed below. trustDomain is the trust domain in
  # the sidecars' certificates. It is not the same as Sentry's --trust-domain option; leave that option at its default.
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
          # The client discovers the other nodes through this route, so failover works only if the route is allowed.
          - name: /nodes
            httpVerb: ["GET"]
            action: allow
