# Compares GoQueue with other brokers: the same message size, on loopback, with the data on the same disk.
# shellcheck shell=bash disable=SC2154

peer=

conda_install() { # folder in .bench/tools, packages
  local folder=$scratch/tools/$1
  [ -d "$folder/bin" ] && return 0
  command -v micromamba >/dev/null || { note "  needs micromamba to install ${*:2}"; return 1; }
  micromamba create -y -q -p "$folder" --override-channels -c conda-forge "${@:2}" >&2 || { rm -rf "$folder"; return 1; }
}

install_peers() { # Debian's RabbitMQ and Redis are several major versions older than those of conda-forge.
  local program programs=$scratch/tools/peers/bin
  conda_install peers rabbitmq-server redis-server || return 1
  mkdir -p "$scratch/tools/bin"
  for program in redis-server redis-cli redis-benchmark rabbitmq-server epmd erl; do ln -sf "$programs/$program" "$scratch/tools/bin"; done
  PATH=$scratch/tools/bin:$PATH
  fact version.redis "$(redis-server --version | grep -oE 'v=[0-9.]+' | cut -c3-)"
  fact version.rabbitmq "$(jq -r .version "$programs"/../conda-meta/rabbitmq-server-*.json)"
}

peer_rounds() { # Brokers take turns, because the machine's speed drifts from minute to minute. Each round starts with the next broker.
  local kind=$1 order=("${@:2}") round name status=0 folder=$data/peer port=$((20000 + RANDOM % 10000))
  local peer_load=$root/tests/benchmarks/GoQueue.PeerLoad/bin/Release/net10.0/GoQueue.PeerLoad.dll
  export RUNLEVEL=1 # installing a package does not start its service
  need nats-server && install_peers || return 1
  dotnet build "$root/tests/benchmarks/GoQueue.PeerLoad" -c Release -p:RunAnalyzers=false --nologo -v q >"$scratch/peers.build" 2>&1 || { tail "$scratch/peers.build"; return 1; }
  fact version.nats "$(nats-server --version | grep -o '[0-9.]*$')"
  for ((round = 0; round < repeats; round++)); do
    raw_disk || status=1
    for name in "${order[@]}"; do
      stop_broker
      rm -rf "$data" && mkdir -p "$folder" && sync -f "$folder" # the previous broker's dirty pages must not slow this one
      "${kind}_$name" || { note "  failed: $name"; status=1; }
      stop_peer
    done
    order=("${order[@]:1}" "${order[0]}")
  done
  return $status
}

raw_disk() {
  local began mebibytes=$((seconds * 128))
  stop_broker
  rm -rf "$data" && mkdir -p "$data" && sync -f "$data"
  "$here/flush-probe.py" "$data" 2 >"$scratch/result.json" && sample_of disk.flush .p50Ms || return 1
  began=$(date +%s%N)
  dd if=/dev/zero of="$data/raw" bs=1M count=$mebibytes oflag=direct,dsync status=none || return 1
  sample disk.write $((mebibytes * 1048576 * 1000 / ($(date +%s%N) - began)))
}

await_peer() {
  for _ in $(seq 600); do
    kill -0 "$peer" 2>/dev/null || return 1
    (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null && return 0
    sleep 0.1
  done
  return 1
}

stop_peer() {
  [ -z "$peer" ] || { kill "$peer" 2>/dev/null; wait "$peer"; }
  peer=
}

peer_sample() { [ "${2:-0}" -gt 0 ] && sample "publish.$1" "$2"; }

publish_goqueue() { fresh && load produce --duration "${seconds}s" --warm-up 3s && sample_of publish.one .result.messagesPerSecond; }

publish_nats() {
  nats-server -a 127.0.0.1 -p "$port" -js -sd "$folder" >"$scratch/nats.log" 2>&1 &
  peer=$!
  await_peer && peer_sample nats "$(dotnet "$peer_load" nats "$port" "$seconds")"
}

publish_redis_always() { publish_redis always; }
publish_redis_everysec() { publish_redis everysec; }

start_redis() {
  redis-server --bind 127.0.0.1 --port "$port" --dir "$folder" --save '' --appendonly yes --appendfsync "$1" >"$scratch/redis.log" 2>&1 &
  peer=$!
  await_peer
}

publish_redis() {
  start_redis "$1" && peer_sample "redis.$1" "$(redis-benchmark -h 127.0.0.1 -p "$port" -c 16 -P 256 -n $((seconds * 100000)) --csv \
    XADD bench '*' m "$(head -c 1024 /dev/zero | tr '\0' x)" | awk -F'"' 'END { printf "%d", $4 }')"
}

load_peer() { dotnet "$peer_load" "$1" "$port" "${@:2}" >"$scratch/result.json"; }

publish_rabbitmq() { with_rabbitmq load_peer rabbitmq "$seconds" && peer_sample rabbitmq "$(cat "$scratch/result.json")"; }

with_rabbitmq() {
  local status=1 epmd
  chmod 700 "$folder"
  epmd -address 127.0.0.1 -port $((port + 2)) &
  epmd=$!
  (
    export HOME=$folder RABBITMQ_NODENAME=bench@localhost RABBITMQ_NODE_IP_ADDRESS=127.0.0.1 RABBITMQ_NODE_PORT=$port RABBITMQ_DIST_PORT=$((port + 1)) RABBITMQ_MNESIA_BASE=$folder \
      RABBITMQ_LOG_BASE=$folder RABBITMQ_ENABLED_PLUGINS_FILE=$folder/plugins RABBITMQ_PID_FILE=$folder/pid ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=$((port + 2)) RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='-kernel inet_dist_use_interface {127,0,0,1}'
    exec rabbitmq-server
  ) >"$scratch/rabbitmq.log" 2>&1 &
  peer=$!
  await_peer && sleep 2 && "$@" && status=0
  kill "$(cat "$folder/pid")" && wait "$peer"
  kill $epmd && wait $epmd
  return $status
}
