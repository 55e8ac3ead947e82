# A secret store for the tokens of the nodes and the portal. To use it, set Dynamo__SecretStore=daprdynamo-secrets and
# Portal__SecretStore=daprdynamo-secrets. Then add this directory to the sidecars' resources (resourcesPaths in dapr.yaml, or
# --resources-path dapr/secrets).
#
# This store is a JSON file, intended for local development. Its path is relative to the directory in which Dapr is started. The portal
# calls the nodes, so it needs their tokens too. For example:
#
#   { "Dynamo": { "ClusterToken": "one", "ApiToken": "two" }, "Portal": { "Token": "three", "ClusterToken": "one", "ApiToken": "two" } }
#
# You can use any other Dapr secret store under the same component name. If that store does not allow colons in secret names, write
# Dynamo:ClusterToken as Dynamo__ClusterToken, or as Dynamo--ClusterToken in Azure Key Vault.
apiVersion: dapr.io/v1alpha1
kind: Component
metadata:
  name: daprdynamo-secrets
spec:
  type: secretstores.local.file
  version: v1
  metadata:
    - name: secretsFile
      value: data/secrets.json
    - name: nestedSeparator
      value: ":"
