# A sample application that keeps shopping carts in the state store: dapr run -f dapr/dapr.cart.yaml
#
# Start the local cluster first: dotnet run --project src/DaprDynamo.LocalCluster -- --state-store
# This file cannot start the state store too. A sidecar looks for the state store only once, and "dapr run" does not wait for one app
# before it starts the next sidecar.
version: 1
common:
  resourcesPaths:
    - state-store
  # The sidecar API is unauthenticated here, so accept calls only from this machine.
  apiListenAddresses: 127.0.0.1
  # A single space disables these services, which only actors and jobs need.
  placementHostAddress: " "
  schedulerHostAddress: " "
  configFilePath: config.mdns.yaml
apps:
  - appID: cart
    appDirPath: ..
    daprHTTPPort: 3510
    daprGRPCPort: 14010
    daprInternalGRPCPort: 14110
    metricsPort: 9110
    env:
      ASPNETCORE_URLS: http://127.0.0.1:5070
    command: ["dotnet", "run", "--project", "src/DaprDynamo.CartSample"]
