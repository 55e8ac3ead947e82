apiVersion: v2
name: daprdynamo
description: DaprDynamo, a leaderless key-value store, with its portal
type: application
version: 0.3.0
# The version of the images.
appVersion: 0.3.0
# Required for the preStop sleep action.
kubeVersion: ">=1.30.0-0"
