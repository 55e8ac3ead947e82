# Five nodes and the portal on one machine, each with its sidecar: dapr run -f dapr/dapr.yaml
# The apps share one build: see launcher/launcher.proj. Ports are fixed, because Consul identifies a sidecar by its port.
#
# A node has two ports. The node's sidecar forwards calls from other nodes and from applications to appPort (HTTP/2 only). Clients without
# Dapr use the port in ASPNETCORE_URLS. The node gets its appPort and app ID from Dapr, and uses the app ID as its node ID.
#
# The portal also has two ports. Any Dapr app can reach the portal's appPort through the sidecar, so that port serves only the key API
# (/v1). The other port serves the web pages.
#
# On shutdown, "dapr run" kills the sidecars first and gives the nodes five seconds to exit, so Dynamo__LeaveOnShutdown has no effect. To
# retire a node, make it leave the cluster (on the portal's Cluster page) before you stop it.
#
# To read tokens from a secret store, add the secrets directory to resourcesPaths. See secrets/secrets.yaml.
version: 1
common:
  resourcesPaths:
    - ../components
  # The sidecar API is unauthenticated here, so accept calls only from this machine.
  apiListenAddresses: 127.0.0.1
  # No app here uses actors or jobs, so the placement and scheduler services are disabled. To disable a service, set its address to a single
  # space. An empty scheduler address does not work: the CLI replaces it with the default, and sidecars then log an error for every attempt
  # to connect.
  placementHostAddress: " "
  schedulerHostAddress: " "
  configFilePath: config.mdns.yaml
  env:
    Dynamo__Transport: Dapr
    Dynamo__Seeds__0: node-1
    Dynamo__Seeds__1: node-2
apps:
  - appID: node-1
    appDirPath: ..
    appPort: 6081
    appProtocol: h2c
    daprHTTPPort: 3501
    daprGRPCPort: 14001
    daprInternalGRPCPort: 14101
    metricsPort: 9091
    enableAppHealthCheck: true
    appHealthCheckPath: /healthz/live
    maxBodySize: 64Mi
    readBufferSize: 64Ki
    env:
      ASPNETCORE_URLS: http://localhost:5081
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Node"]
  - appID: node-2
    appDirPath: ..
    appPort: 6082
    appProtocol: h2c
    daprHTTPPort: 3502
    daprGRPCPort: 14002
    daprInternalGRPCPort: 14102
    metricsPort: 9092
    enableAppHealthCheck: true
    appHealthCheckPath: /healthz/live
    maxBodySize: 64Mi
    readBufferSize: 64Ki
    env:
      ASPNETCORE_URLS: http://localhost:5082
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Node"]
  - appID: node-3
    appDirPath: ..
    appPort: 6083
    appProtocol: h2c
    daprHTTPPort: 3503
    daprGRPCPort: 14003
    daprInternalGRPCPort: 14103
    metricsPort: 9093
    enableAppHealthCheck: true
    appHealthCheckPath: /healthz/live
    maxBodySize: 64Mi
    readBufferSize: 64Ki
    env:
      ASPNETCORE_URLS: http://localhost:5083
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Node"]
  - appID: node-4
    appDirPath: ..
    appPort: 6084
    appProtocol: h2c
    daprHTTPPort: 3504
    daprGRPCPort: 14004
    daprInternalGRPCPort: 14104
    metricsPort: 9094
    enableAppHealthCheck: true
    appHealthCheckPath: /healthz/live
    maxBodySize: 64Mi
    readBufferSize: 64Ki
    env:
      ASPNETCORE_URLS: http://localhost:5084
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Node"]
  - appID: node-5
    appDirPath: ..
    appPort: 6085
    appProtocol: h2c
    daprHTTPPort: 3505
    daprGRPCPort: 14005
    daprInternalGRPCPort: 14105
    metricsPort: 9095
    enableAppHealthCheck: true
    appHealthCheckPath: /healthz/live
    maxBodySize: 64Mi
    readBufferSize: 64Ki
    env:
      ASPNETCORE_URLS: http://localhost:5085
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Node"]
  - appID: portal
    appDirPath: ..
    appPort: 6080
    daprHTTPPort: 3500
    daprGRPCPort: 14000
    daprInternalGRPCPort: 14100
    metricsPort: 9090
    enableAppHealthCheck: true
    appHealthCheckPath: /healthz/live
    maxBodySize: 64Mi
    readBufferSize: 64Ki
    env:
      Portal__Transport: Dapr
      Portal__Nodes__0: node-1
      Portal__Nodes__1: node-2
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Portal", "--", "--urls", "http://localhost:5080"]
