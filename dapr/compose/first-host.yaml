# The first host runs what every host runs, plus the portal and Seq. The profile "monitoring" adds Prometheus and Grafana. See README.md.
name: daprdynamo

include:
  - further-host.yaml

x-service: &service
  restart: unless-stopped
  logging: {driver: local}

services:
  portal:
    <<: *service
    image: daprdynamo-portal:0.9.0
    pull_policy: never
    network_mode: host
    read_only: true
    environment:
      ASPNETCORE_URLS: http://${HOST_ADDRESS:?set it in .env to this host's IPv4 address}:5080
      ASPNETCORE_HTTP_PORTS: ""
      Portal__Transport: Dapr
      Portal__Nodes__0: ${NODE_ID:?set it in .env to this host's node ID, from node-1 to node-9}
      Portal__Token: ${PORTAL_TOKEN:?run create-credentials.sh on the first host}
      Portal__ClusterToken: ${CLUSTER_TOKEN:?run create-credentials.sh on the first host}
      Portal__ApiToken: ${API_TOKEN:?run create-credentials.sh on the first host}
      Portal__MetricsToken: ${METRICS_TOKEN:?run create-credentials.sh on the first host}
      Portal__SecretsPath: /secrets
      Portal__SeqUrl: http://${HOST_ADDRESS}:5341
      APP_PORT: "6080"
      APP_API_TOKEN: ${SIDECAR_TOKEN:?run create-credentials.sh on the first host}
      DAPR_API_TOKEN: ${SIDECAR_TOKEN}
      DAPR_HTTP_PORT: "3500"
      DAPR_GRPC_PORT: "14000"
      Seq__ServerUrl: http://${HOST_ADDRESS}:5341
      Seq__ApiKey: ${SEQ_API_KEY:-}
    volumes:
      - portal:/home/app
      - ./credentials/portal:/secrets:ro
    tmpfs: [/tmp]
    depends_on: [portal-sidecar]

  portal-sidecar:
    extends: {file: further-host.yaml, service: sidecar}
    # No other sidecar calls the portal, so even the port for sidecars is on loopback.
    command: >-
      /daprd --app-id portal --app-port 6080
      --dapr-listen-addresses 127.0.0.1 --dapr-http-port 3500 --dapr-grpc-port 14000
      --dapr-internal-grpc-listen-address 127.0.0.1 --dapr-internal-grpc-port 14100
      --enable-mtls --sentry-address 127.0.0.1:14200 --enable-metrics=false --max-body-size 64Mi --read-buffer-size 64Ki
      --config /dapr/config.yaml --config /dapr/config.portal.yaml --resources-path /components

  seq:
    <<: *service
    image: datalust/seq:2025.2
    # Otherwise Seq sizes itself for all of the host's memory, which the node also needs. Equal values disable swap, as Seq recommends.
    mem_limit: 2g
    memswap_limit: 2g
    environment:
      ACCEPT_EULA: ${SEQ_ACCEPT_EULA:?read Seq's licence, and set it in .env to Y if you accept the licence}
      SEQ_FIRSTRUN_ADMINPASSWORD: ${SEQ_ADMIN_PASSWORD:?run create-credentials.sh on the first host}
      SEQ_FIRSTRUN_REQUIREAUTHENTICATIONFORHTTPINGESTION: "true"
    ports:
      - ${HOST_ADDRESS}:5341:80
    volumes:
      - seq:/data

  prometheus:
    <<: *service
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    network_mode: host
    # On loopback, because Prometheus has no sign-in.
    command: --config.file=/config/prometheus.yaml --storage.tsdb.path=/prometheus --web.listen-address=127.0.0.1:9090
    configs:
      - {source: metrics-token, target: /config/metrics-token}
      - {source: portal-target, target: /config/portal-target.json}
    volumes:
      - ./monitoring/prometheus.yaml:/config/prometheus.yaml:ro
      - ../observability/prometheus-alerts.yaml:/config/prometheus-alerts.yaml:ro
      - prometheus:/prometheus

  grafana:
    <<: *service
    profiles: [monitoring]
    image: grafana/grafana:12.1.1
    network_mode: host
    environment:
      GF_SERVER_HTTP_ADDR: ${HOST_ADDRESS}
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_ADMIN_PASSWORD:?run create-credentials.sh on the first host}
      # Grafana serves its own metrics without authentication.
      GF_METRICS_ENABLED: "false"
    volumes:
      - ./monitoring/grafana-datasource.yaml:/etc/grafana/provisioning/datasources/daprdynamo.yaml:ro
      - ./monitoring/grafana-dashboards.yaml:/etc/grafana/provisioning/dashboards/daprdynamo.yaml:ro
      - ../observability/grafana-dashboard.json:/dashboards/daprdynamo.json:ro
      - grafana:/var/lib/grafana

configs:
  metrics-token:
    content: ${METRICS_TOKEN}
  portal-target:
    content: '[{"targets": ["${HOST_ADDRESS}:5080"]}]'

volumes:
  portal:
  seq:
  prometheus:
  grafana:
