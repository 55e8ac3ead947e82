# Like dapr.yaml, but with Consul name resolution. Start a Consul agent on this machine, then: dapr run -f dapr/dapr.consul.yaml
# Dynamo__SidecarInternalPort repeats daprInternalGRPCPort, so that a node can register a sidecar that started before the agent.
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
  configFilePath: config.consul.yaml
  env:
    Dynamo__Transport: Dapr
    Dynamo__Discovery: Consul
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
      Dynamo__SidecarInternalPort: "14101"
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
      Dynamo__SidecarInternalPort: "14102"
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
      Dynamo__SidecarInternalPort: "14103"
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
      Dynamo__SidecarInternalPort: "14104"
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
      Dynamo__SidecarInternalPort: "14105"
    command: ["dotnet", "run", "--project", "dapr/launcher", "--property:Program=Node"]
  - appID: portal
    appDirPath: ..
    # This path is relative to the app's appDirPath, unlike the paths in the "common" section.
    configFilePath: dapr/config.portal.yaml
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
