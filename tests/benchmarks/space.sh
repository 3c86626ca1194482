# The section `space` of tests/benchmarks/run: a queue with a size limit, with and without one held job.
# shellcheck shell=bash disable=SC2154

space() {
  local jobs=${BENCH_ENDED_JOBS:-10000000} kinds=(held plain) kind i
  dotnet build "$here/space.cs" -c Release -p:RunAnalyzers=false -o "$scratch/space" >>"$scratch/errors" 2>&1 || return 1
  rm -f "$scratch"/space-*.json
  for ((i = 0; i < repeats; i++)); do
    for kind in "${kinds[@]}"; do
      GOQUEUE_GROUPS_MAX_IN_FLIGHT=10000 fresh && dotnet "$scratch/space/space.dll" "$GOQUEUE_GRPC" "$data/broker" "$jobs" "$kind" >"$scratch/run" 2>>"$scratch/errors" || return 1
      jq -c ". + {cpu: $(ticks), memoryMiB: $(anonymous_mib)}" "$scratch/run" >>"$scratch/space-$kind.json"
    done
    kinds=("${kinds[1]}" "${kinds[0]}")
  done
  row 'a full queue with one held job: throughput' "$(percent_of "$scratch/space-held.json" "$scratch/space-plain.json") %" '80 %' \
    "of $(median .messagesPerSecond "$scratch/space-plain.json") jobs/s without it; $jobs jobs of 1 KiB, a limit of 64 MiB, no failed enqueue; $(median .resends "$scratch/space-held.json") resent batches; broker CPU $(median '(.cpu / 100)' "$scratch/space-held.json") s against $(median '(.cpu / 100)' "$scratch/space-plain.json")"
  row 'a full queue with one held job: largest size on disk' "$(median .peakMiB "$scratch/space-held.json") MiB" '< 128 MiB' \
    "$(median .peakMiB "$scratch/space-plain.json") MiB without it; the broker's memory at the end: $(median .memoryMiB "$scratch/space-held.json") MiB against $(median .memoryMiB "$scratch/space-plain.json")"
}
