# The section `ids` of tests/bench/run: what it costs to recognise repeats by message ids, on three brokers with three replicas and on one alone.
# shellcheck shell=bash disable=SC2154

ids() {
  local where conditions
  for where in three one; do
    conditions="$([ $where = three ] && echo 'three brokers on one machine, 3 replicas' || echo 'one broker'), flushed, window of a day"
    ids_start && ids_rate && ids_start && ids_memory || return 1
  done
  stop_broker
}

ids_start() { if [ "$where" = three ]; then fresh_cluster; else fresh; fi && topic '{"name":"ids","partitions":3,"deduplicationWindow":"1d"}'; }

ids_rate() { # in turns, each run against the other of its round, because rates of different minutes differ by more
  local i kind kinds=(with without)
  bench produce --topic ids --messages 2000000 --message-ids >"$scratch/ids.json" || return 1 # warm
  : >"$scratch/ids.with"
  : >"$scratch/ids.without"
  for ((i = 0; i < 2 * repeats; i++)); do # the ids add up to more than 10 million
    for kind in "${kinds[@]}"; do
      bench produce --topic ids --messages 1000000 --warm-up 1s $([ "$kind" = without ] || echo --message-ids) >>"$scratch/ids.$kind" || return 1
    done
    kinds=("${kinds[1]}" "${kinds[0]}") # nobody is always the first
  done
  row "message ids, $where: publish with an id for each message" "$(percent_of "$scratch/ids.with" "$scratch/ids.without") % of without" 'at least 90 %' \
    "1 KiB, $conditions; median of $((2 * repeats)) rounds; $(median .result.messagesPerSecond "$scratch/ids.with") msg/s against $(median .result.messagesPerSecond "$scratch/ids.without"); $(busy "$scratch/ids.with")"
}

ids_memory() {
  local pid
  bench produce --topic ids --messages 10000000 --size 100 --message-ids --warm-up 0s >"$scratch/ids.json" || return 1
  row "message ids, $where: memory with 10 million of them" "$(for pid in $([ "$where" = three ] && pgrep -P "$broker" || echo "$broker"); do broker=$pid resident && echo; done | sort -n | tail -n 1) MiB" '< 256 MiB' \
    "$conditions; resident size of the largest broker, right after messages of 100 bytes were published at $(of '.[0].result.messagesPerSecond' "$scratch/ids.json") msg/s"
}
