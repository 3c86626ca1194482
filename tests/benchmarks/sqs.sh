# The section `sqs` of tests/benchmarks/run: the SQS listener against the same work over REST, and the cost of waiting long polls.
# shellcheck shell=bash disable=SC2154

sqs() {
  local address
  dotnet build "$here/sqs.cs" -c Release -p:RunAnalyzers=false -o "$scratch/sqs" >>"$scratch/errors" 2>&1 || return 1
  (umask 077 && head -c 32 /dev/urandom | base64 >"$scratch/sqs.secret")
  fresh --sqs-port 0 --set auth.enabled=true --set "sqs.secret-file=$scratch/sqs.secret" || return 1
  address=$(jq -r 'select(.event == "ready").sqs' "$scratch/broker.out")
  dotnet "$scratch/sqs/sqs.dll" "$address" "$GOQUEUE_HTTP" "$data/broker/admin.key" "$broker" "$seconds" "$repeats" 2>>"$scratch/errors" |
    tee -a "$report" >&2
}

sqs_scale() {
  stop_broker
  rm -rf "$data" && python3 -B "$here/sqs-scale.py" "$bin" "$data" 2>>"$scratch/errors" | tee -a "$report" >&2
}
