#!/bin/sh
# Creates what all hosts share: .env with random secrets, and the certificates in credentials/. Run it once, on the first host.
set -eu
cd "$(dirname "$0")"

fail() {
    echo "$1" >&2
    exit 1
}

[ "$#" -eq 0 ] || fail "Usage: sh create-credentials.sh"
command -v openssl >/dev/null || fail "This script needs openssl."
for existing in .env credentials; do
    [ ! -e "$existing" ] || fail "$PWD/$existing already exists. Replacing it would disconnect this host from its cluster."
done

# Results are moved into place at the end, so that a failure leaves nothing behind.
umask 077
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# issue FOLDER NAME EXTENSIONS: creates a root certificate, and NAME.crt and NAME.key signed by it. The root's key is discarded.
issue() {
    folder=$work/credentials/$1
    mkdir -p "$folder"
    printf 'basicConstraints=critical,CA:true\nkeyUsage=critical,keyCertSign\n' >"$work/ca.extensions"
    printf '%b\n' "$3" >"$work/$2.extensions"
    for name in ca "$2"; do
        openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -pkeyopt ec_param_enc:named_curve -out "$work/$name.key"
        openssl req -new -key "$work/$name.key" -subj "/O=DaprDynamo/CN=$1 $name" -out "$work/$name.csr"
    done
    sign ca -signkey "$work/ca.key"
    sign "$2" -CA "$folder/ca.crt" -CAkey "$work/ca.key" -set_serial 1
    mv "$work/$2.key" "$folder"

    # The containers run as other users. The parent folder, which they do not mount, keeps the host's other users out.
    chmod 755 "$folder"
    chmod 644 "$folder"/*
}

# sign NAME OPTION...: prints openssl's output only if it fails, because it also reports success on standard error.
sign() {
    name=$1
    shift
    output=$(openssl x509 -req -sha256 -days 3650 -in "$work/$name.csr" -extfile "$work/$name.extensions" -out "$folder/$name.crt" \
        "$@" 2>&1) || fail "$output"
}

issue sentry issuer 'basicConstraints=critical,CA:true\nkeyUsage=critical,keyCertSign,digitalSignature'
issue consul server 'subjectAltName=DNS:server.dc1.consul\nextendedKeyUsage=serverAuth,clientAuth'

# For the operator's own secret files, which override .env.
mkdir -m 755 "$work/credentials/node" "$work/credentials/portal"

while IFS= read -r line; do
    case $line in
        *_TOKEN= | *_PASSWORD=) value=$(openssl rand -hex 16) ;;
        CONSUL_GOSSIP_KEY=) value=$(openssl rand -base64 32) ;;
        DAPR_TRUST_ANCHORS=) value=\"$(cat "$work/credentials/sentry/ca.crt")\" ;;
        *) value= ;;
    esac
    printf '%s%s\n' "$line" "$value"
done <.env.example >"$work/.env"

mv "$work/credentials" "$work/.env" .
echo "Created credentials/ and .env in $PWD. Now fill in the node ID and the addresses in .env."
