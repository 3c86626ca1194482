# The section `workloads` of tests/benchmarks/run: light load, many partitions and queues, next to Redis and RabbitMQ.
# BASELINE_BIN adds another build of GoQueue to each round.
# shellcheck shell=bash disable=SC2154

workloads() {
  local seconds=${BENCH_SECONDS:-6} warm_up=${BENCH_WARM_UP:-10}
  fact seconds "$seconds" && fact warm-up "$warm_up"
  peer_rounds workloads goqueue ${BASELINE_BIN:+baseline} redis rabbitmq
}

workloads_baseline() { bin=$BASELINE_BIN workloads_goqueue baseline; }

workloads_goqueue() { # One broker serves all loads of a round, so that it needs only one long warm-up.
  local name=${1:-goqueue} timed=(--duration "${seconds}s" --warm-up 2s) rate count
  fresh && load produce --rate 10000 --linger 0 --warm-up 0s --duration "${warm_up}s" || return 1
  for rate in 10000 1000; do
    metered "light.$rate" "$name" "$broker" $rate load produce --rate $rate --linger 0 "${timed[@]}" &&
      sample_of "light.$rate.p50.$name" .latencyMs.p50 || return 1
  done
  for count in 1 8; do
    load queue --workers $count --messages $((seconds * 80000)) && sample_of "workers.$count.$name" .result.messagesPerSecond || return 1
  done
  for count in 3 10 1000; do
    topic "{\"name\":\"spread-$count\",\"partitions\":$count}" || return 1
    if [ $count != 10 ]; then
      load produce --topic spread-$count --rate 20000 --linger 0 "${timed[@]}" && sample_of "spread.$count.$name" .latencyMs.p50 || return 1
    fi
    load produce --topic spread-$count "${timed[@]}" && sample_of "saturated.$count.$name" .resources.serverCpuSecondsPerMillion || return 1
  done
}

workloads_redis() {
  local rate count
  start_redis always || return 1
  for rate in 10000 1000; do
    metered "light.$rate" redis "$peer" $rate load_peer redis-paced $rate 2 "$seconds" && sample_of "light.$rate.p50.redis" . || return 1
  done
  for count in 1 8; do
    redis-cli -h 127.0.0.1 -p "$port" flushall >/dev/null &&
      load_peer redis-queue $count $((seconds * 80000)) && sample_of "workers.$count.redis" . || return 1
  done
}

workloads_rabbitmq() { with_rabbitmq rabbitmq_queues; }

rabbitmq_queues() {
  local count
  for count in 1 8; do load_peer rabbitmq-queue $count $((seconds * 10000)) && sample_of "workers.$count.rabbitmq" . || return 1; done
}

metered() { # row, column, process, rate, command: samples the process's cost per message while the command's load is steady
  local row=$1 column=$2 process=$3 rate=$4 generator counters
  shift 4
  "$@" &
  generator=$!
  sleep 2 && counters=$(thread_counters "$process" && sleep "$seconds" && thread_counters "$process")
  wait $generator || return 1
  awk -v rate="$rate" '
    $1 == "time" { seconds = $2 - seconds; pass++; next }
    pass == 1 { nanos[$1] = $2; runs[$1] = $4; next }
    { cpu += $2 - nanos[$1]; switches += $4 - runs[$1] }
    END { printf "{\"cpu\":%f,\"switches\":%f}", cpu / 1000 / seconds / rate, switches / seconds / rate }' <<<"$counters" >"$scratch/cost.json"
  sample "$row.cpu.$column" "$(jq .cpu "$scratch/cost.json")" && sample "$row.switches.$column" "$(jq .switches "$scratch/cost.json")"
}

thread_counters() { # the time, then for each thread: its file, CPU nanoseconds, waiting nanoseconds and how often it was scheduled
  date '+time %s.%N'
  grep -sH . /proc/"$1"/task/*/schedstat | tr : ' ' || true # a thread can end meanwhile
}
