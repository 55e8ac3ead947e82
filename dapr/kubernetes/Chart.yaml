apiVersion: v2
name: daprdynamo
description: DaprDynamo, a leaderless key-value store, with its portal
type: application
version: 0.9.0
# The version of the images.
appVersion: 0.9.0
# Older Kubernetes versions lack the preStop sleep action, which the nodes use.
kubeVersion: ">=1.30.0-0"
