# Runs five nodes and the portal with their Dapr sidecars: tye run. The Tye project is archived; this file still conforms to its schema.
#
# Each service has two ports. Its sidecar calls the first port. APP_PORT passes that port to the service, as the Dapr CLI would. --urls sets
# the second port, which is for clients. Without --urls, Tye would make the service accept clients on both ports.
name: daprdynamo
extensions:
  - name: dapr
    components-path: ./components
    log-level: info
    # The portal is not listed here, because it uses the default protocol, HTTP/1.1.
    services:
      node-1: { app-protocol: h2c }
      node-2: { app-protocol: h2c }
      node-3: { app-protocol: h2c }
      node-4: { app-protocol: h2c }
      node-5: { app-protocol: h2c }
services:
  - name: node-1
    project: src/DaprDynamo.Node/DaprDynamo.Node.csproj
    args: --urls http://localhost:5081
    bindings:
      - name: sidecar
        protocol: http
        port: 6081
      - name: clients
        protocol: http
        port: 5081
    env:
      - name: Dynamo__NodeId
        value: node-1
      - name: APP_PORT
        value: 6081
      - name: Dynamo__Transport
        value: Dapr
      - name: Dynamo__Seeds__0
        value: node-1
      - name: Dynamo__Seeds__1
        value: node-2
  - name: node-2
    project: src/DaprDynamo.Node/DaprDynamo.Node.csproj
    args: --urls http://localhost:5082
    bindings:
      - name: sidecar
        protocol: http
        port: 6082
      - name: clients
        protocol: http
        port: 5082
    env:
      - name: Dynamo__NodeId
        value: node-2
      - name: APP_PORT
        value: 6082
      - name: Dynamo__Transport
        value: Dapr
      - name: Dynamo__Seeds__0
        value: node-1
      - name: Dynamo__Seeds__1
        value: node-2
  - name: node-3
    project: src/DaprDynamo.Node/DaprDynamo.Node.csproj
    args: --urls http://localhost:5083
    bindings:
      - name: sidecar
        protocol: http
        port: 6083
      - name: clients
        protocol: http
        port: 5083
    env:
      - name: Dynamo__NodeId
        value: node-3
      - name: APP_PORT
        value: 6083
      - name: Dynamo__Transport
        value: Dapr
      - name: Dynamo__Seeds__0
        value: node-1
      - name: Dynamo__Seeds__1
        value: node-2
  - name: node-4
    project: src/DaprDynamo.Node/DaprDynamo.Node.csproj
    args: --urls http://localhost:5084
    bindings:
      - name: sidecar
        protocol: http
        port: 6084
      - name: clients
        protocol: http
        port: 5084
    env:
      - name: Dynamo__NodeId
        value: node-4
      - name: APP_PORT
        value: 6084
      - name: Dynamo__Transport
        value: Dapr
      - name: Dynamo__Seeds__0
        value: node-1
      - name: Dynamo__Seeds__1
        value: node-2
  - name: node-5
    project: src/DaprDynamo.Node/DaprDynamo.Node.csproj
    args: --urls http://localhost:5085
    bindings:
      - name: sidecar
        protocol: http
        port: 6085
      - name: clients
        protocol: http
        port: 5085
    env:
      - name: Dynamo__NodeId
        value: node-5
      - name: APP_PORT
        value: 6085
      - name: Dynamo__Transport
        value: Dapr
      - name: Dynamo__Seeds__0
        value: node-1
      - name: Dynamo__Seeds__1
        value: node-2
  - name: portal
    project: src/DaprDynamo.Portal/DaprDynamo.Portal.csproj
    args: --urls http://localhost:5080
    bindings:
      - name: sidecar
        protocol: http
        port: 6080
      - name: people
        protocol: http
        port: 5080
    env:
      - name: Portal__Transport
        value: Dapr
      - name: APP_PORT
        value: 6080
      - name: Portal__Nodes__0
        value: node-1
      - name: Portal__Nodes__1
        value: node-2
