# What every host runs: a node, its Dapr sidecar, Dapr Sentry and a Consul server. See README.md.
#
# All services use the host's network. A sidecar and its node call each other on loopback, and Consul's HTTP API, the sidecar's API and
# Sentry, which signs a certificate for any caller, must not be reachable from other machines.
name: daprdynamo

x-service: &service
  network_mode: host
  restart: unless-stopped
  # Unlike Docker's default driver, this one rotates its files.
  logging: {driver: local}

services:
  node:
    <<: *service
    image: ${NODE_IMAGE:-daprdynamo-node}:0.9.0
    pull_policy: never
    read_only: true
    environment:
      ASPNETCORE_URLS: http://${HOST_ADDRESS:?set it in .env to this host's IPv4 address}:5081
      # Clears the image's default, which ASPNETCORE_URLS would override with a warning.
      ASPNETCORE_HTTP_PORTS: ""
      Dynamo__NodeId: ${NODE_ID:?set it in .env to this host's node ID, from node-1 to node-9}
      Dynamo__Transport: Dapr
      Dynamo__Discovery: Consul
      Dynamo__ClusterToken: ${CLUSTER_TOKEN:?run create-credentials.sh on the first host}
      Dynamo__ApiToken: ${API_TOKEN:?run create-credentials.sh on the first host}
      Dynamo__MetricsToken: ${METRICS_TOKEN:?run create-credentials.sh on the first host}
      Dynamo__SecretsPath: /secrets
      APP_PORT: "6081"
      APP_API_TOKEN: ${SIDECAR_TOKEN:?run create-credentials.sh on the first host}
      DAPR_API_TOKEN: ${SIDECAR_TOKEN}
      DAPR_HTTP_PORT: "3501"
      DAPR_GRPC_PORT: "14001"
      Seq__ServerUrl: http://${FIRST_HOST:?set it in .env to the first host's IPv4 address}:5341
      # Optional, because only a running Seq can create the key.
      Seq__ApiKey: ${SEQ_API_KEY:-}
    volumes:
      - node:/home/app
      - ./credentials/node:/secrets:ro
    tmpfs: [/tmp]
    # Services start correctly in any order, as they must after a reboot. This dependency makes the node stop before its sidecar.
    depends_on: [sidecar]
    stop_grace_period: 60s

  sidecar:
    <<: *service
    image: daprio/daprd:1.19.3
    # The second configuration replaces the name resolution of the first, so that the sidecar does not register itself: see "service" below.
    command: >-
      /daprd --app-id ${NODE_ID} --app-port 6081 --app-protocol h2c --enable-app-health-check --app-health-check-path /healthz/live
      --dapr-listen-addresses 127.0.0.1 --dapr-http-port 3501 --dapr-grpc-port 14001
      --dapr-internal-grpc-listen-address ${HOST_ADDRESS} --dapr-internal-grpc-port 14101
      --enable-mtls --sentry-address 127.0.0.1:14200 --enable-metrics=false --max-body-size 64Mi --read-buffer-size 64Ki
      --config /dapr/config.yaml --config /dapr/config.portal.yaml --resources-path /components
    environment:
      NAMESPACE: default
      DAPR_HOST_IP: ${HOST_ADDRESS}
      DAPR_TRUST_ANCHORS: ${DAPR_TRUST_ANCHORS:?run create-credentials.sh on the first host}
      DAPR_API_TOKEN: ${SIDECAR_TOKEN}
      APP_API_TOKEN: ${SIDECAR_TOKEN}
    volumes:
      - ../config.yaml:/dapr/config.yaml:ro
      - ../config.portal.yaml:/dapr/config.portal.yaml:ro
      - ../../components:/components:ro
    depends_on: [consul, sentry]

  sentry:
    <<: *service
    image: daprio/sentry:1.19.3
    # Sentry ignores --healthz-listen-address, so it serves /healthz on every interface.
    command: >-
      /sentry --config /dapr/config.yaml --issuer-credentials /credentials --listen-address 127.0.0.1 --port 14200 --healthz-port 14201
      --enable-metrics=false
    volumes:
      - ../config.yaml:/dapr/config.yaml:ro
      # Read-only, so that a Sentry without the shared credentials fails instead of creating its own.
      - {type: bind, source: ./credentials/sentry, target: /credentials, read_only: true, bind: {create_host_path: false}}

  consul:
    <<: *service
    image: hashicorp/consul:1.21
    command: agent
    configs:
      - {source: consul, target: /consul/config/agent.hcl}
    volumes:
      - consul:/consul/data
      - {type: bind, source: ./credentials/consul, target: /credentials, read_only: true, bind: {create_host_path: false}}

configs:
  consul:
    content: |
      node_name = "${NODE_ID}"
      bind_addr = "${HOST_ADDRESS}"
      client_addr = "127.0.0.1"
      ports { dns = -1, serf_wan = -1 }
      disable_update_check = true

      # Every agent is a server, so that name resolution survives the loss of any one host, including the first.
      server = true
      bootstrap_expect = 3
      performance { raft_multiplier = 2 }
      retry_join = [
        "${FIRST_HOST}",
        "${SECOND_HOST:?set it in .env to the second host's IPv4 address}",
        "${THIRD_HOST:?set it in .env to the third host's IPv4 address}",
      ]
      retry_interval = "2s"
      # A dead host stays listed for Consul's reconnect timeout of 72 hours, so that Prometheus keeps reporting it as down.
      autopilot { cleanup_dead_servers = false }

      # The gossip key protects port 8301, and mutual TLS protects port 8300. Consul 1.12 and later would prefer a "tls" block, but still
      # accept these names. The tests run an older Consul.
      encrypt = "${CONSUL_GOSSIP_KEY:?run create-credentials.sh on the first host}"
      ca_file = "/credentials/ca.crt"
      cert_file = "/credentials/server.crt"
      key_file = "/credentials/server.key"
      verify_incoming_rpc = true
      verify_outgoing = true
      verify_server_hostname = true

      # The agent registers the node. A sidecar tries to register only once, and after a reboot Docker may start it before the agent.
      service {
        name = "${NODE_ID}"
        tags = ["daprdynamo"]
        address = "${HOST_ADDRESS}"
        port = 5081
        meta { DAPR_PORT = "14101" }
        # Neither check waits for readiness: a node becomes ready only after other nodes can call it.
        checks = [
          { name = "Dapr sidecar", http = "http://127.0.0.1:3501/v1.0/healthz/outbound", interval = "2s", timeout = "5s" },
          { name = "Node", tcp = "127.0.0.1:6081", interval = "2s", timeout = "5s" },
        ]
      }

volumes:
  node:
  consul:
