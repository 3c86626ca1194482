# The section `kafka_import` of tests/benchmarks/run: the peak memory of `goqueue import kafka` at two sizes. A second broker is the source.
# shellcheck shell=bash disable=SC2154

kafka_import() {
  local mib source status
  for mib in ${BENCH_IMPORT_MIB:-1024 10240}; do
    fresh --kafka-port 0 || return 1
    bench produce --topic orders --messages $((mib * 1024)) --warm-up 0s --flush-mode none >/dev/null || return 1
    source=$broker
    start_broker "$data/target" "$scratch/target" && kafka_import_measure
    status=$?
    stop_broker
    broker=$source
    [ $status = 0 ] || return 1
  done
  stop_broker
}

kafka_import_measure() {
  need /usr/bin/time time || return 1
  /usr/bin/time -o "$scratch/import-time" -f '%M %e' "$bin/goqueue" --server "$GOQUEUE_GRPC" import kafka \
    "$(jq -r 'select(.event == "ready").kafka' "$scratch/broker.out")" --compression lz4 >/dev/null 2>>"$scratch/errors" || return 1
  row "Import of $mib MiB from Kafka" "$(awk '{ printf "%d MiB peak resident memory, %d s", $1 / 1024, $2 }' "$scratch/import-time")" \
    'the same memory at every size' 'one run, 1 KiB messages, 3 partitions, lz4, including the comparison'
}
