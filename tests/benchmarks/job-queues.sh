# The sections `jobs` and `many_queues` of tests/benchmarks/run, next to RabbitMQ and BullMQ. BASELINE_BIN adds another build of the broker.
# shellcheck shell=bash disable=SC2154

job_queues() {
  local seconds=${BENCH_SECONDS:-3} tools=$scratch/tools
  install_peers && prepare_job_clients || { tail "$scratch/errors" >&2; return 1; }
  fact seconds "$seconds" && fact version.bullmq "$(jq -r .dependencies.bullmq "$here/job-queues/package.json")"
  await_idle && raw_disk || return 1
  fact load "$(cut -d' ' -f1 /proc/loadavg)"
  python3 -B "$here/job-queues/run.py" "$tools" "$data" "$seconds" "$repeats" "$bin" ${BASELINE_BIN:+"$BASELINE_BIN"} >>"$samples"
}

many_queues() {
  local tools=$scratch/tools parts
  stop_broker
  install_peers && install_node_clients >>"$scratch/errors" 2>&1 || { tail "$scratch/errors" >&2; return 1; }
  read -ra parts <<<"${BENCH_QUEUE_PARTS:-}"
  rm -rf "$data" && python3 -B "$here/job-queues/many.py" "$tools" "$data" "$bin" "${parts[@]}" 2>>"$scratch/errors" | tee -a "$report" >&2
}

# The load average includes the preceding builds for about a minute. The load of other programs remains, and the report shows it.
await_idle() {
  local waited
  for ((waited = 0; waited < 120; waited += 5)); do
    awk -v cores="$(nproc)" '{ exit $1 > cores / 2 }' /proc/loadavg && return
    sleep 5
  done
}

install_node_clients() {
  mkdir -p "$tools/node" && cp "$here"/job-queues/{package.json,workloads.mjs} "$tools/node" &&
    (cd "$tools/node" && npm install --no-audit --no-fund --ignore-scripts)
}

prepare_job_clients() {
  install_node_clients &&
    (cd "$root/clients/typescript" && { [ node_modules -nt package-lock.json ] || npm ci --no-audit --no-fund; } && npm run build) &&
    conda_install python python httpx &&
    dotnet build "$here/job-queues/enqueue.cs" -c Release -p:RunAnalyzers=false -o "$tools/enqueue"
} >>"$scratch/errors" 2>&1
