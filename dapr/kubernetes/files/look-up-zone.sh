# Writes the zone of the machine MACHINE to the settings file SETTINGS. The folder ACCOUNT holds the credentials for the Kubernetes API.
set -eu
case $KUBERNETES_SERVICE_HOST in
    *:*) host="[$KUBERNETES_SERVICE_HOST]" ;;
    *) host=$KUBERNETES_SERVICE_HOST ;;
esac
read -r token <"$ACCOUNT/token" || test -n "$token"
machine=$(curl --silent --show-error --fail --max-time 10 --retry 3 --cacert "$ACCOUNT/ca.crt" --header "Authorization: Bearer $token" \
    "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$MACHINE")
zone=$(printf '%s\n' "$machine" | sed -n 's|.*"topology\.kubernetes\.io/zone": *"\([A-Za-z0-9._-]*\)".*|\1|p')

# The prefix is that of Kubernetes 1.35, so that upgrading Kubernetes changes no zone.
printf '{"Dynamo":{"Zone":"zone-%s"}}\n' "$zone" >"$SETTINGS"
