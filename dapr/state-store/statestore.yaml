# Stores a Dapr application's state in DaprDynamo. See src/docs/state-store.md.
#
# The state store must be running before the sidecar starts. This file is not in the components folder, because a sidecar that loads it
# cannot start without the state store.
apiVersion: dapr.io/v1alpha1
kind: Component
metadata:
  name: statestore
spec:
  type: state.daprdynamo
  version: v1
  metadata:
    # One or more nodes. The component discovers the others.
    - name: nodes
      value: http://127.0.0.1:5081,http://127.0.0.1:5082
    # Also store actors and workflows here. Only one of an application's state stores may have this entry.
    - name: actorStateStore
      value: "true"
    # Store each new workflow as one record instead of one key per event, which is cheaper.
    - name: workflowLayout
      value: packed
