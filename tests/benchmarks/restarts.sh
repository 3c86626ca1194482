# The sections `failover` and `startup` of tests/benchmarks/run. BASELINE_BIN adds another build of GoQueue to each round.
# shellcheck shell=bash disable=SC2154

each_build() { # Runs the command for each build, with the build's name as the last argument.
  "$@" goqueue && { [ -z "${BASELINE_BIN:-}" ] || bin=$BASELINE_BIN "$@" baseline; }
}

failover() { fact seconds 5 && headline_failover; }

startup() { fact seconds "$seconds" && repeated each_build measure_startup; }

measure_startup() { # The first start and the first command fill an empty startup cache, which the second ones use.
  local -x XDG_CACHE_HOME=$scratch/cache
  local cache began
  rm -rf "$XDG_CACHE_HOME"
  for cache in empty filled; do
    start_timed "startup.ready.$cache.$1" || return 1
    if [ $cache = filled ]; then sleep 3 && sample "startup.memory.$1" "$(resident)"; fi
    # Another command goes first, so that the broker's first gRPC call is not measured.
    topic '{"name":"listed"}' && "$bin/goqueue" --server "$GOQUEUE_GRPC" group list >/dev/null 2>>"$scratch/errors" || return 1
    sleep 0.5
    began=$(date +%s%N)
    "$bin/goqueue" --server "$GOQUEUE_GRPC" topic list >/dev/null || return 1
    sample "startup.list.$cache.$1" $((($(date +%s%N) - began) / 1000000))
  done
}

start_timed() { # sample name. Unlike start_broker, this blocks on the ready line, because polling would take CPU time from the broker.
  local began line
  stop_broker
  rm -rf "$data" && mkdir -p "$data" && mkfifo "$data/ready" || return 1
  began=$(date +%s%N)
  env -u GOQUEUE_HTTP -u GOQUEUE_GRPC -u GOQUEUE_METRICS "$bin/goqueue-server" --data "$data/broker" --bind 127.0.0.1 \
    --http-port 0 --grpc-port 0 --metrics-port 0 --peer-port 0 >"$data/ready" 2>"$scratch/broker.err" </dev/null &
  broker=$!
  read -r -t 60 line <"$data/ready" || { note "  the broker did not become ready: $(tail -n 2 "$scratch/broker.err")"; return 1; }
  sample "$1" $((($(date +%s%N) - began) / 1000000))
  GOQUEUE_HTTP=$(jq -r .http <<<"$line") GOQUEUE_GRPC=$(jq -r .grpc <<<"$line")
}
