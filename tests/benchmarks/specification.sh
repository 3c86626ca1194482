# The section `specification` of tests/benchmarks/run: throughput and latency with acks=leader, and where the time goes.
# shellcheck shell=bash disable=SC2154

specification() {
  need h2load nghttp2-client || return 1
  leader_throughput && read_throughput && leader_latency 1000 && leader_latency 100000 && read_latency && figures --only rebalance
}

leader_throughput() {
  local file=$scratch/leader.json i
  runs "$file" produce --acks leader --duration "${seconds}s" || return 1
  row 'write, 1 node' "$(median .result.messagesPerSecond "$file") msg/s" '100,000' "1 KiB, acks leader; $(busy "$file")"
  fresh_cluster && : >"$file" || return 1
  for ((i = 0; i < repeats; i++)); do bench produce --acks leader --duration "${seconds}s" >>"$file" || return 1; done
  row 'write, 3 nodes' "$(median .result.messagesPerSecond "$file") msg/s" '250,000' "1 KiB, acks leader, 3 replicas; $(busy "$file")"
}

runtime_counters() {
  curl -fsS "http://$GOQUEUE_METRICS/metrics" | awk '
    /^dotnet_gc_collections_total/ { collections += $2 }
    /^dotnet_gc_pause_seconds_total/ { paused = $2 * 1000 }
    /^dotnet_gc_allocated_bytes_total/ { allocated = $2 }
    END { printf "{\"collections\": %d, \"pausedMs\": %f, \"allocated\": %.0f}", collections, paused, allocated }'
}

# Runs `bench`, and adds the increase of the broker's runtime counters to its result.
bench_with_runtime() {
  local before
  before=$(runtime_counters) && bench "$@" >"$scratch/run" || return 1
  jq -c --argjson before "$before" --argjson after "$(runtime_counters)" '. + ($after | with_entries(.value -= $before[.key]))' "$scratch/run"
}

read_throughput() {
  local file=$scratch/read.json count=$((seconds * 300000)) i
  : >"$file"
  for ((i = 0; i < repeats; i++)); do
    fresh && bench produce --topic read --messages $count --warm-up 0s >"$scratch/run" &&
      bench_with_runtime consume --topic read --existing --messages $count >>"$file" || return 1
  done
  row 'sequential read' "$(median .result.messagesPerSecond "$file") msg/s" '500,000' \
    "from disk; the broker allocates $(median ".allocated / $count | round" "$file") bytes per message and pauses for $(median '.pausedMs | round' "$file") ms; broker $(median .resources.serverCpuSecondsPerMillion "$file") and client $(median .resources.clientCpuSecondsPerMillion "$file") CPU s per million; $(busy "$file")"
}

leader_latency() { # messages per second
  local file=$scratch/latency.json load=(produce --topic paced --acks leader --rate "$1" --linger 0) i probing
  fresh && bench "${load[@]}" --duration 10s >"$scratch/run" || return 1
  : >"$file" && : >"$file.probes"
  for ((i = 0; i < repeats; i++)); do
    "$here/pause-probe.py" "$((seconds + 5))" >>"$file.probes" &
    probing=$!
    bench_with_runtime "${load[@]}" --duration "${seconds}s" --warm-up 5s >>"$file" && wait $probing || return 1
  done
  row "publish latency at $1 msg/s" "p50 $(median .latencyMs.p50 "$file"), p99 $(median .latencyMs.p99 "$file") ms" 'p50 1, p99 10' \
    "acks leader, no linger; the broker's $(median .collections "$file") collections pause it for $(median '.pausedMs | round' "$file") ms of $((seconds + 5)) s; an idle process wakes $(median .p99Ms "$file.probes") ms late at p99, $(median .maxMs "$file.probes") at most; $(busy "$file")"
}

read_latency() {
  local count=1000000 partition
  fresh && topic '{"name":"stored","partitions":1}' && bench produce --topic stored --messages $count --warm-up 0s >"$scratch/run" || return 1
  partition="http://$GOQUEUE_HTTP/v1/topics/stored/partitions/0/messages?limit=1&offset"
  echo "$partition=$(($(ends stored 1) - 1))" >"$scratch/uris"
  timed_reads 20000 >/dev/null || return 1 # JIT compilation
  row 'consume latency from memory' "$(timed_reads 2000)" 'p50 1' 'one REST read of the newest message at a time'
  seq 0 $((count / 1000)) $((count - 1)) | shuf | sed "s|^|${partition//&/\\&}=|" >"$scratch/uris"
  row 'consume latency from disk' "$(timed_reads 1000)" 'p99 5' 'one REST read at a time, of 1,000 offsets in 1 GiB that are not in the page cache'
}

timed_reads() {
  rm -f "$scratch/reads.times"
  h2 "$scratch/reads" --h1 -n "$1" -c 1 -i "$scratch/uris" --log-file="$scratch/reads.times" && percentiles "$scratch/reads.times"
}
