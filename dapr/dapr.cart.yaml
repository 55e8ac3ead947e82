# A local cluster with its state store, and a sample application that keeps shopping carts in it: dapr run -f dapr/dapr.cart.yaml
version: 1
common:
  # The sidecar API is unauthenticated here, so accept calls only from this machine.
  apiListenAddresses: 127.0.0.1
  configFilePath: config.mdns.yaml
apps:
  # "dapr run" gives every app a sidecar, but the cluster does not use its own. A single space disables a service for that sidecar.
  - appID: cluster
    appDirPath: ..
    placementHostAddress: " "
    schedulerHostAddress: " "
    resourcesPaths:
      - components
    # Without an appPort, "dapr run" starts an app only after its sidecar, which waits for the socket that a killed state store has left.
    # The portal serves only the key API on this port.
    appPort: 6080
    daprHTTPPort: 3511
    daprGRPCPort: 14011
    daprInternalGRPCPort: 14111
    metricsPort: 9111
    command: ["dotnet", "run", "--project", "src/DaprDynamo.LocalCluster", "--", "--state-store"]
  - appID: cart
    appDirPath: ..
    resourcesPaths:
      - dapr/state-store
    # A sidecar looks for the state store only once, and "dapr run" does not wait for one app before it starts the next sidecar. This
    # folder therefore replaces daprd with a script, .dapr/bin/daprd, that waits for the state store and then runs the installed daprd.
    runtimePath: dapr/wait-for-state-store
    # The sidecar calls the sample's actor on this port.
    appPort: 5070
    daprHTTPPort: 3510
    daprGRPCPort: 14010
    daprInternalGRPCPort: 14110
    metricsPort: 9110
    env:
      ASPNETCORE_URLS: http://127.0.0.1:5070
    command: ["dotnet", "run", "--project", "src/DaprDynamo.CartSample"]
  # The sample's workflow and actor need Dapr's placement and scheduler services, which "dapr init --slim" does not start.
  - appID: services
    appDirPath: ..
    placementHostAddress: " "
    schedulerHostAddress: " "
    resourcesPaths:
      - components
    daprHTTPPort: 3512
    daprGRPCPort: 14012
    daprInternalGRPCPort: 14112
    metricsPort: 9112
    command: ["sh", "dapr/start-services.sh"]
