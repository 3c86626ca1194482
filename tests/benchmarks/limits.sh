# The section `limits` of tests/benchmarks/run: server-side filters, and rate and per-key limits.
# shellcheck shell=bash disable=SC2154

limits_load() { dotnet "$scratch/limits/limits.dll" "$GOQUEUE_GRPC" "$@" 2>>"$scratch/errors"; }
anonymous_mib() { awk '/RssAnon/ { printf "%d", $2 / 1024 }' "/proc/$broker/status"; }

limits() {
  local size rate result memory
  dotnet build "$here/limits.cs" -c Release -p:RunAnalyzers=false -o "$scratch/limits" >>"$scratch/errors" 2>&1 && fresh || return 1
  for size in 100 1024; do
    result=$(limits_load scan $size) || return 1
    row "filter: messages of $size bytes scanned" "$result msg/s" '1,000,000' \
      '1 % match a header and a key prefix and are acknowledged by one worker; 3 partitions, uncompressed; median of five groups'
  done
  memory=$(anonymous_mib) && limits_load keys >/dev/null || return 1
  row 'memory of 100,000 throttled keys' "$(($(anonymous_mib) - memory)) MiB" '< 64 MiB' \
    "growth of the warm broker's anonymous resident memory; one delivered and one waiting message per key"
  fresh_cluster || return 1
  for rate in 100 2000; do
    result=$(limits_load rate $rate "$seconds") || return 1
    row "delivered rate with a limit of $rate/s" "$result % of the limit" '98 to 102 %' 'three nodes, 3 partitions, six workers; one run'
  done
}
