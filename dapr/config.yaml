# For several hosts, each with a Consul agent and Dapr Sentry: mTLS between the sidecars, and rules for which app may call what.
# dapr/compose/README.md sets up such hosts with Docker Compose. Without containers, see "Several hosts with mTLS" in src/docs/dapr.md.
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
  # Sidecars authenticate each other with certificates signed by Dapr Sentry. Run Sentry on each host, with the same credentials.
  mtls:
    enabled: true
  # Nodes and the portal may call every route. Applications may call only the key API and the list of nodes. Dapr identifies callers by
  # their certificates, so without mTLS no policy below matches, and "defaultAction: deny" rejects every call. To run without mTLS, use
  # config.consul.yaml. With or without mTLS, Dynamo__ClusterToken protects the admin endpoints and the connections between nodes.
  #
  # Nodes connect to each other with the gRPC method /daprdynamo.peer.v1.PeerLinks/Open. To let an app call this method, set "defaultAction:
  # allow" in that app's policy. Listing the method under "operations" does not work: the sidecar of an HTTP app converts the listed name to
  # lower case, so it no longer matches the case-sensitive gRPC name.
  #
  # Dapr does not support wildcards in app IDs, so add a line for each node whose ID is not listed below. The trustDomain setting is the
  # trust domain in the sidecars' certificates. It is not the same as Sentry's --trust-domain option; leave that option at its default.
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
            httpVerb: ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"]
            action: allow
          # The client discovers the other nodes through this route, so failover works only if the route is allowed.
          - name: /nodes
            httpVerb: ["GET"]
            action: allow
