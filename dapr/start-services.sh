#!/bin/sh
# Runs Dapr's placement and scheduler services on their default ports, until "dapr run" stops this script.
programs="${DAPR_RUNTIME_PATH:-$HOME}/.dapr/bin"

# Only "dapr init --slim" installs the programs.
if [ ! -x "$programs/placement" ]; then
    echo "Using the placement and scheduler containers that 'dapr init' started."
    exit 0
fi

common="--listen-address=127.0.0.1 --healthz-listen-address=127.0.0.1 --enable-metrics=false --log-level=warn"

# shellcheck disable=SC2086
"$programs/placement" $common --port=50005 --healthz-port=9113 --initial-cluster=dapr-placement-0=127.0.0.1:14113 &

# The scheduler holds the reminders that resume workflows, so its data is kept beside the cluster's. Its etcd ignores the log level.
mkdir -p data
# shellcheck disable=SC2086
"$programs/scheduler" $common --port=50006 --healthz-port=9114 --override-broadcast-host-port=127.0.0.1:50006 \
    --etcd-data-dir=data/scheduler --etcd-client-listen-address=127.0.0.1 --etcd-client-port=14114 \
    --etcd-initial-cluster=dapr-scheduler-server-0=http://127.0.0.1:14115 2>data/scheduler.log &

# "dapr run" signals the whole process group. A second signal from here would abort the services' shutdown with a fatal error.
trap 'wait; exit 0' INT TERM
wait
