# The section `ids` of tests/benchmarks/run: what it costs to recognise repeats by message ids, on three brokers with three replicas and on one alone.
# shellcheck shell=bash disable=SC2154

ids() {
  local where conditions
  for where in three one; do
    conditions="$([ $where = three ] && echo 'three brokers on one machine, 3 replicas' || echo 'one broker'), flushed, window of a day"
    ids_start && ids_rate && ids_memory || return 1
  done
  stop_broker
}

ids_start() { if [ "$where" = three ]; then fresh_cluster; else fresh; fi && topic '{"name":"ids","partitions":3,"deduplicationWindow":"1d"}'; }

ids_rate() { # two loads that live on and take turns of a second: rates of different minutes differ by more than they do, and a new process spends its first seconds compiling
  local kind status
  local -A loads
  for kind in with without; do
    "$bin/goqueue" --server "$GOQUEUE_GRPC" bench produce --topic ids --duration 1h $([ $kind = without ] || echo --message-ids) >/dev/null 2>>"$scratch/errors" &
    loads[$kind]=$!
    sleep 8
    kill -STOP $!
  done
  ids_turns
  status=$?
  kill -KILL "${loads[@]}"
  wait "${loads[@]}" 2>/dev/null
  return $status
}

ids_turns() {
  local kind kinds=(with without) before end rounds=0
  local -A sent=([with]=0 [without]=0)
  end=$(ends ids 3)
  while ((sent[with] < 10000000)); do
    for kind in "${kinds[@]}"; do
      sleep "$pause" && kill -CONT "${loads[$kind]}" && sleep 1 && kill -STOP "${loads[$kind]}" && sleep 0.1 || return 1
      before=$end end=$(ends ids 3)
      sent[$kind]=$((sent[$kind] + end - before))
    done
    kinds=("${kinds[1]}" "${kinds[0]}") # nobody is always the first
    ((++rounds < 1000)) || return 1
  done
  row "message ids, $where: publish with an id for each message" "$(jq -n "${sent[with]} * 1000 / ${sent[without]} | round / 10") % of without" 'at least 90 %' \
    "1 KiB, $conditions; 10 million ids in $rounds turns of a second; $((sent[with] / rounds)) msg/s against $((sent[without] / rounds))"
}

ids_memory() {
  local without with
  ids_start && without=$(ids_resident) && ids_start && with=$(ids_resident --message-ids) || return 1
  row "message ids, $where: memory with 10 million of them" "$with MiB" '< 256 MiB' \
    "$conditions; resident size of the largest broker, right after messages of 100 bytes were published at $(of '.[0].result.messagesPerSecond' "$scratch/ids.json") msg/s; $without MiB after the same without ids"
}

ids_resident() {
  local pid
  bench produce --topic ids --messages 10000000 --size 100 --warm-up 0s "$@" >"$scratch/ids.json" || return 1
  for pid in $([ "$where" = three ] && pgrep -P "$broker" || echo "$broker"); do broker=$pid resident && echo; done | sort -n | tail -n 1
}
