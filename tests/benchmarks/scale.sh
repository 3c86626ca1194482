# The section `scale` of tests/benchmarks/run: what many partitions and a long log cost one broker.
# shellcheck shell=bash disable=SC2154

scale() { scale_partitions && scale_load && scale_log; }

scale_partitions() {
  local i began made before
  fresh || return 1
  began=$(date +%s%N)
  for i in $(seq 10); do topic "{\"name\":\"many-$i\",\"partitions\":1000}" || return 1; done
  made=$((($(date +%s%N) - began) / 1000000))
  row '10,000 partitions made' "$made ms" '< 5,000 ms' "ten topics over REST, one after the other, until the last is answered; $(($(ticks) * 10)) ms of the broker's processor time"
  stop_broker && start_broker "$data/broker" "$scratch/broker" || return 1
  row '10,000 partitions: start after a clean stop' "$broker_start_ms ms" '< 5,000 ms' 'until the ready line'
  sleep 40 # the first round of maintenance runs code that is not compiled yet
  before=$(ticks)
  sleep 60
  row '10,000 partitions that nobody uses' "$(awk "BEGIN { printf \"%.1f\", ($(ticks) - $before) / 60 }") % of a core, $(resident) MiB" '2 %, 256 MiB' "over a minute, with two rounds of maintenance; resident size; $(find "/proc/$broker/fd" -mindepth 1 | wc -l) open files"
}

scale_load() {
  local partitions raw curve=''
  for partitions in 1 10 100 1000; do
    fresh && bench produce --partitions $partitions --duration "${seconds}s" --warm-up 4s >"$scratch/scale.json" || return 1
    curve+="${curve:+; }$partitions: $(of '.[0] | "\(.resources.serverCpuSecondsPerMillion * 10 | round / 10) s at \(.result.messagesPerSecond) msg/s in batches of \(.result.messagesPerBatch)"' "$scratch/scale.json")"
  done
  stop_broker
  raw=$("$here/files-probe.py" "$data" 1000 20480 | jq -r '"\(.flushEach / 20) s for a million with a flush of each file, \(.flushAll / 20) s with one for all"')
  row 'processor time of the broker for a million messages, by partitions' "$curve" 'flat within 30 %' \
    "1 KiB, flushed before ack, 1 producer that sends to each partition in turn, as fast as it goes. Raw writes of 20 messages into each of 1,000 files take $raw"
}

scale_log() {
  local written=0 size curve=''
  fresh && topic '{"name":"long","partitions":3}' || return 1
  for size in 1 10 30 50 100; do
    [ "$(df --output=avail -BG "$data" | tail -n 1 | tr -dc 0-9)" -gt $((size - written + 15)) ] || break
    bench produce --topic long --messages "$((size - written))000000" --warm-up 0s >"$scratch/scale.json" || return 1
    written=$size
    curve+="${curve:+, }$size GB: $(resident) MiB"
  done
  row 'memory of the broker, by what nobody has read' "$curve" 'flat within 30 % up to 100 GB' 'resident size after so much was published as fast as it goes, 1 KiB, 3 partitions; while 15 GiB of the disk stay free'
}
