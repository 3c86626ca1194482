# The sections `security` and `tenants` of tests/benchmarks/run: what TLS and rules cost, and what one tenant costs another. Brokers stand side by side and are measured in turns, because rates of different minutes
# differ by more than what is looked for.
# shellcheck shell=bash disable=SC2154

declare -A secured_pid=() secured_grpc=()

secured_start() { # name, arguments of the server
  local name=$1
  shift
  start_broker "$data/$name" "$scratch/$name" "$@" || return 1
  secured_pid[$name]=$broker secured_grpc[$name]=$GOQUEUE_GRPC
  broker=
}

secured_stop() {
  local name
  for name in "${!secured_pid[@]}"; do
    broker=${secured_pid[$name]}
    stop_broker
  done
  secured_pid=()
}

secured() { # name, file of the key or none, command and its arguments
  local name=$1 key=$2 at=(--server "${secured_grpc[$1]}")
  shift 2
  [ "$name" != tls ] || at=(--server "https://${secured_grpc[tls]}" --tls-ca "$data/certificates/ca.pem")
  "$bin/goqueue" "${at[@]}" ${key:+--key-file "$key"} -o json "$@" 2>>"$scratch/errors"
}

secured_load() { # name, file of the key or none: one run
  sleep "$pause" && secured "$1" "$2" bench produce --topic load --duration "${seconds}s" --server-pid "${secured_pid[$1]}"
}

security() { side_by_side security_costs; }
tenants() { side_by_side security_neighbours; }

side_by_side() {
  local i name key_of_acl=$data/load.key status=0
  stop_broker
  rm -rf "$data" && mkdir -p "$data"
  "$1" || status=1
  secured_stop
  return $status
}

security_costs() {
  local admin acl_http plain
  "$bin/goqueue" cert create --out "$data/certificates" >"$scratch/certificates" 2>&1 || return 1
  secured_start plain && secured_start acl --set auth.enabled=true && acl_http=$GOQUEUE_HTTP && secured_start tls --set tls.certificate="$data/certificates/server.pem" --set tls.key="$data/certificates/server.key" || return 1
  admin=$data/acl/admin.key
  jq -n '{rules: [range(100) | {user: "other-\(.)", actions: ["publish"], resource: "topic", name: "other-\(.)"}]}' |
    curl -fsS -o /dev/null -X POST "http://$acl_http/v1/admin/acls" -H "authorization: Bearer $(cat "$admin")" -H 'content-type: application/json' -d @- || return 1
  secured acl "$admin" key create load --write "$key_of_acl" && secured acl "$admin" acl add --user load --allow all --topic 'load*' >/dev/null || return 1
  for name in plain acl tls; do # warm
    : >"$scratch/security.$name"
    secured_load "$name" "$([ $name != acl ] || echo "$key_of_acl")" >/dev/null || return 1
  done
  for ((i = 0; i < 2 * repeats; i++)); do
    for name in $( ((i % 2 == 0)) && echo plain acl tls || echo tls acl plain); do # none profits from its place
      secured_load "$name" "$([ "$name" != acl ] || echo "$key_of_acl")" >>"$scratch/security.$name" || return 1
    done
  done
  plain=$(of 'map(.result.messagesPerSecond) | sort | .[length / 2 | floor]' "$scratch/security.plain")
  share() { of "map(.result.messagesPerSecond) | sort | .[length / 2 | floor] * 1000 / $plain | round / 10" "$scratch/security.$1"; }
  spent() { of 'map(.resources.serverCpuSecondsPerMillion) | sort | .[length / 2 | floor] * 100 | round / 100' "$scratch/security.$1"; }
  local how="1 KiB, acks all, flushed before ack, 3 partitions, brokers in turns, medians of $((2 * repeats)) runs"
  row 'publish with TLS' "$(share tls) % of plain" '70 %' "$how; $(median .result.messagesPerSecond "$scratch/security.tls") and $(median .result.messagesPerSecond "$scratch/security.plain") msg/s; broker $(spent tls) and $(spent plain) CPU s per million; with TLS $(busy "$scratch/security.tls"), without $(busy "$scratch/security.plain")"
  row 'publish with a key and 101 rules' "$(share acl) % of plain" '97 %' "the same; $(median .result.messagesPerSecond "$scratch/security.acl") msg/s; broker $(spent acl) CPU s per million"
  secured_stop
}

security_neighbours() { # a tenant that sends as fast as it may, beside one that sends little; its load against another broker shows what the machine costs by itself
  local name where admin
  for where in tenants apart; do
    secured_start $where --set auth.enabled=true || return 1
    admin=$data/$where/admin.key
    for name in loud quiet; do
      secured $where "$admin" tenant create $name && secured $where "$admin" key create $name --tenant $name --role admin --write "$data/$where-$name.key" || return 1
    done
  done
  quiet() { secured tenants "$data/tenants-quiet.key" bench produce --topic quiet --rate 1000 --duration "${seconds}s" --warm-up 5s --linger 0; }
  secured tenants "$data/tenants/admin.key" tenant set-quota quiet --publish-rate 10MiB || return 1
  quiet >/dev/null || return 1
  neighbours 20MiB 'as fast as its quota of 20 MiB/s lets it' 'within 2 times of alone' && neighbours 0 'as fast as it can, without a quota' 'within 2 times of alone'
}

neighbours() { # publish rate of the loud one, how that is said, what is wanted
  local i where beside
  : >"$scratch/alone"
  for where in tenants apart; do
    secured $where "$data/$where/admin.key" tenant set-quota loud --publish-rate "$1" || return 1
    : >"$scratch/beside.$where"
  done
  for ((i = 0; i < repeats; i++)); do
    quiet >>"$scratch/alone" || return 1
    for where in tenants apart; do
      secured $where "$data/$where-loud.key" bench produce --topic loud --duration "$((seconds + 7))s" --warm-up 0s >"$scratch/loud.$where" &
      beside=$!
      sleep 1 # until its first second's worth is through
      quiet >>"$scratch/beside.$where" || return 1
      wait "$beside" || return 1
    done
  done
  row "p99 of a tenant beside one that sends $2" "$(median .latencyMs.p99 "$scratch/beside.tenants") ms" "$3" \
    "1,000 msg/s of 1 KiB; alone $(median .latencyMs.p99 "$scratch/alone") ms; beside the same load against another broker on this machine $(median .latencyMs.p99 "$scratch/beside.apart") ms. p50 $(median .latencyMs.p50 "$scratch/beside.tenants"), $(median .latencyMs.p50 "$scratch/alone") and $(median .latencyMs.p50 "$scratch/beside.apart") ms. The other tenant: $(of '.[0].result.messagesPerSecond' "$scratch/loud.tenants") msg/s, there $(of '.[0].result.messagesPerSecond' "$scratch/loud.apart")"
}
