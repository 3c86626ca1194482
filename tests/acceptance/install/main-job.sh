# usage: main-job.sh FOLDER      with the programs of an unpacked archive: a broker starts, a message goes through a group, and the web console is there
set -euo pipefail
ready=$(mktemp)
"$1/bin/goqueue" dev --ephemeral --http-port 0 --grpc-port 0 --metrics-port 0 -o json >"$ready" &
dev=$!
trap 'kill $dev 2>/dev/null || true' EXIT
until [ -s "$ready" ]; do kill -0 $dev; sleep 0.1; done
GOQUEUE_SERVER=$(jq -r .grpc "$ready" | tr -d '\r') # jq prints CRLF on Windows
export GOQUEUE_SERVER
"$1/bin/goqueue" topic create greetings
"$1/bin/goqueue" produce greetings -m hello
[ "$("$1/bin/goqueue" consume greetings --group workers --max 1 | tr -d '\r')" = hello ]
console=http://$(jq -r .http "$ready" | tr -d '\r')/console/
script=$(curl -fsS --compressed "$console" | grep -o 'assets/[^"]*\.js' | head -n 1)
curl -fsS --compressed "$console$script" | grep 'Find a message' >/dev/null
