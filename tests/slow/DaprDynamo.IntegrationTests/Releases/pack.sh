#!/usr/bin/env bash
# Usage: pack.sh COMMIT [BUILDS]. Runs the programs of that commit, and stores the files that they write:
# - the data folders of three nodes in COMMIT.tar.gz next to this script, for ReleasedFolderTests;
# - in the test kit: the portal's history, the state store's settings, folders of backups, and data folders with unfinished transactions.
# BUILDS is a folder with existing builds of the commit: node, portal, state-store and tool. The script needs curl and sqlite3.
set -euo pipefail
commit=$(git rev-parse --short=7 "$1")
target=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)/$commit.tar.gz
work=$(mktemp -d)
root=$(git rev-parse --show-toplevel)
fixtures=$root/tests/support/DaprDynamo.TestKit/Releases/$commit
builds=$(realpath "${2:-$work}")
declare -A nodes
trap '[ $? = 0 ] || tail "$work"/*.log || true; kill -9 $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT

since() { git merge-base --is-ancestor "$1" "$commit"; }
build() { dotnet publish "$work/source/src/$1" -o "$builds/$2" -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -v quiet; }
if [ $# -lt 2 ]; then
    git -C "$root" archive --prefix=source/ "$commit" | tar -x -C "$work"
    build DaprDynamo.Node node
    if since 8ed23d1; then
        build DaprDynamo.Portal portal
        build DaprDynamo.StateStore state-store
    fi
    if since d17789a; then build DaprDynamo.LocalCluster tool; fi
fi

port=17410
data=$work/data
start() { # ID NUMBER ZONE
    # With two replicas and three nodes, the third node stores hints for a replica that is down.
    dotnet "$builds/node/DaprDynamo.Node.dll" --urls "http://127.0.0.1:$((port + $2))" \
        --Dynamo:NodeId="$1" --Dynamo:Zone="$3" --Dynamo:DataDirectory="$data/$1" \
        --Dynamo:Partitions=16 --Dynamo:Replicas=2 --Dynamo:Seeds:0="http://127.0.0.1:$((port + 1))" >"$work/$1.log" 2>&1 &
    nodes[$1]=$!
    until curl -fs -o "$work/answer" "http://127.0.0.1:$((port + $2))/healthz/ready"; do kill -0 "${nodes[$1]}"; sleep 0.2; done
}
call() { # METHOD KEY [BODY [HEADER]]
    curl -fsS -X "$1" "http://127.0.0.1:$((port + 1))/v1/$2" -H 'Content-Type: application/json' ${3:+-d "$3"} ${4:+-H "$4"}
    echo
}
start_portal() {
    dotnet "$builds/portal/DaprDynamo.Portal.dll" --urls "http://127.0.0.1:$port" \
        --Portal:DataDirectory="$work/history" --Portal:Nodes:0="http://127.0.0.1:$((port + 1))" >"$work/portal.log" 2>&1 &
    portal=$!
    until curl -fs -o "$work/answer" "http://127.0.0.1:$port/healthz/ready"; do kill -0 "$portal"; sleep 0.2; done
    wait_for_history 5
}
wait_for_history() { # NUMBER OF AN EntryKind [COUNT]
    local query="SELECT 1 FROM entries WHERE kind = $1 LIMIT 1 OFFSET ${2:-1} - 1"
    # Query a copy, because the portal locks the database.
    until cp "$work"/history/history.db* "$work" && [ -n "$(sqlite3 "$work/history.db" "$query")" ]; do
        kill -0 "$portal"
        sleep 1
    done
}
pack_history() {
    # A rejected request, and reads that fail because a replica is down.
    curl -sS -X DELETE "http://127.0.0.1:$((port + 1))/v1/rejected" -H 'Sec-Fetch-Site: cross-site'
    curl -sS "http://127.0.0.1:$((port + 1))/v1/plain/[0-4]?consistency=strong"
    for kind in {1..11}; do wait_for_history "$kind"; done
    if since d17789a; then wait_for_history 12; fi
    kill -TERM "$portal"
    wait "$portal"
    tar -C "$work/history" -cf - history.db | gzip -9 >"$fixtures/history.tar.gz"
}
pack_settings() {
    dotnet "$builds/state-store/DaprDynamo.StateStore.dll" --StateStore:SocketsFolder="$work/sockets" >"$work/state-store.log" 2>&1 &
    until [ -S "$work/sockets/daprdynamo.sock" ]; do kill -0 $!; sleep 0.2; done
    # gRPC frames of InitRequest, in which each part is preceded by its length.
    local entry="\x0a\x1f\x0a\x05nodes\x12\x16http://127.0.0.1:$((port + 1))"
    init_component anonymous "\x00\x00\x00\x00\x23\x0a\x21$entry"
    init_component statestore "\x00\x00\x00\x00\x38\x0a\x36$entry\x0a\x13\x0a\x08apiToken\x12\x07example"
    cp "$work/sockets/.daprdynamo/components.json" "$fixtures"
}
init_component() { # NAME FRAME
    printf %b "$2" | curl -fsS --http2-prior-knowledge --unix-socket "$work/sockets/daprdynamo.sock" --data-binary @- -o "$work/answer" \
        -H 'Content-Type: application/grpc' -H "x-component-instance: $1" http://localhost/dapr.proto.components.v1.StateStore/Init
}
pack_backups() {
    local address=http://127.0.0.1:$((port + 1))
    local tool=(dotnet "$builds/tool/DaprDynamo.LocalCluster.dll" backup "$work/backups" --keep 2 --address "$address")
    mkdir "$work/backups"
    "${tool[@]}" --prefix plain/
    "${tool[@]}"
    tar -C "$work/backups" -cf - . | gzip -9 >"$fixtures/backups.tar.gz"
}
pack_chain() {
    mkdir "$work/chain"
    for key in kept changed deleted; do call PUT "chain/$key?overwrite=true" '{"value":"old"}'; done
    dotnet "$builds/tool/DaprDynamo.LocalCluster.dll" backup "$work/chain" --follow --prefix chain/ \
        --address "http://127.0.0.1:$((port + 1))" >"$work/follower.log" 2>&1 &
    until compgen -G "$work/chain/*.backup"; do kill -0 $!; sleep 0.2; done
    for key in changed created; do call PUT "chain/$key?overwrite=true" '{"value":"new"}'; done
    call DELETE chain/deleted
    # The follower saves a last increment when it stops.
    kill -TERM $!
    wait $!
    tar -C "$work/chain" -cf - . | gzip -9 >"$fixtures/chain.tar.gz"
}
index() { # METHOD PATH
    curl -fsS -X "$1" -G "http://127.0.0.1:$((port + 1))/admin/indexes" -d prefix=since-0.8.0/ --data-urlencode "path=$2"
    echo
}
add_indexes() {
    for i in {0..5}; do call POST "since-0.8.0/$i" "{\"value\":{\"site\":$((i % 2))}}"; done
    # The catalog also remembers a removal.
    index PUT @.removed
    index DELETE @.removed
    index PUT @.site
    until curl -fsS "http://127.0.0.1:$((port + 1))/admin/indexes" | grep -q '"pendingNodes":\[\]'; do sleep 0.2; done
    # The database lacks the terms of this key until the write-ahead log is replayed.
    call POST since-0.8.0/6 '{"value":{"site":0}}'
}
transact() { # PREFIX COUNT
    local operations
    operations=$(for i in $(seq 0 $(($2 - 1))); do printf '{"create":"%s/%d","value":%d},' "$1" "$i" "$i"; done)
    curl -s "http://127.0.0.1:$((port + 1))/v1" -H 'Content-Type: application/json' -H "Idempotency-Key: $1" \
        -d "{\"atomic\":true,\"operations\":[${operations%,}]}" -o "$work/$1.answer" || true
}
pack_transactions() {
    data=$work/transactions
    start_all
    # The first visible key shows that the decision is chosen. The frozen node then stalls the commits of its keys.
    transact decided 500 &
    until curl -fs -o "$work/answer" "http://127.0.0.1:$((port + 1))/v1/decided/1"; do kill -0 $!; done
    kill -STOP "${nodes[node-3]}"
    # These transactions cannot lock the keys of the frozen node. Those whose first key is on the other nodes lock the rest.
    for number in {0..7}; do transact "undecided/$number" 20 & done
    sleep 0.4
    kill -9 "${nodes[@]}"
    tar -C "$data" --exclude='*-shm' -cf - . | gzip -9 >"$fixtures/transactions.tar.gz"
}
start_all() {
    start node-1 1 east
    start node-2 2 west
    start node-3 3 north
}
start_all

for i in {0..19}; do call POST "plain/$i" "{\"value\":$i}"; done
for i in {0..4}; do call POST "deleted/$i" "{\"value\":$i}"; call DELETE "deleted/$i"; done
clock=$(call POST siblings '{"value":"old"}' | sed 's/.*"clock":"\([^"]*\)".*/\1/')
call PUT siblings "{\"value\":\"one\",\"clock\":\"$clock\"}"
call PUT siblings "{\"value\":\"other\",\"clock\":\"$clock\"}"

# Paxos registers and expiry times exist since 0.2.0.
if since 60a1892; then
    call POST since-0.2.0/conditional '{"value":"first"}' 'If-None-Match: *'
    # The value must outlast the backups on a busy machine, and expire before the tests read it.
    call POST 'since-0.2.0/expiring?ttl=240' '{"value":"gone"}'
fi

# The tables of receipts and large values, the portal's history and the state store exist since 0.3.0.
if since 8ed23d1; then
    mkdir -p "$fixtures"
    pack_settings
    start_portal
    for i in {0..5}; do
        call PUT "large/$i?overwrite=true" '{"value":"small"}' 'Idempotency-Key: first'
        call PUT "large/$i?overwrite=true" "$(printf '{"value":"%0100000d"}' "$i")" 'Idempotency-Key: second' >"$work/answer"
    done
    # The first steps of activity can lack a node that the portal has yet to reach.
    wait_for_history 8 4
fi

# Folders of backups, the portal's incidents and transactions exist since 0.4.0.
if since d17789a; then pack_backups; fi

# Indexes of values exist since 0.8.0. So do the changes in member records and the identity of a data folder, which need no step.
if since 37a5b0a; then add_indexes; fi

kill -TERM "${nodes[node-3]}"
wait "${nodes[node-3]}" || true
if since 8ed23d1; then pack_history; fi
for i in {0..19}; do call POST "hinted/$i" "{\"value\":$i}"; done
# Kill the nodes, so that their write-ahead logs still contain records.
kill -9 "${nodes[node-1]}" "${nodes[node-2]}"
tar -C "$data" --exclude='*-shm' -cf - . | gzip -9 >"$target"
wait "${nodes[node-1]}" "${nodes[node-2]}" || true
if since d17789a; then pack_transactions; fi

# Continuous backups exist since 0.7.0.
if since fde38ef; then
    wait "${nodes[@]}" || true
    data=$work/followed
    start_all
    pack_chain
fi
ls -l "$target"
