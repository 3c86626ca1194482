# usage: windows.sh FOLDER      the archive for Windows in FOLDER does the main job under Wine, and a broker that was killed has its messages again
set -euo pipefail
export WINEPREFIX=$JUDGE_TMP/wine WINEDEBUG=-all DISPLAY=
# With W^X, the .NET runtime crashes under Wine when it frees a dynamic method (docs/internals/testing/deployment.md).
export DOTNET_EnableWriteXorExecute=0
wine wineboot --init >/dev/null 2>&1
wine winecfg -v win10 >/dev/null 2>&1
trap 'wineserver -k || true' EXIT # all programs of this prefix

start() {
  : >"$JUDGE_TMP/ready"
  wine "$1/bin/goqueue-server.exe" --data "$JUDGE_TMP/windows" --bind 127.0.0.1 --http-port 0 --grpc-port 0 --metrics-port 0 --peer-port 0 >"$JUDGE_TMP/ready" 2>"$JUDGE_TMP/notes" &
  broker=$!
  until [ -s "$JUDGE_TMP/ready" ]; do kill -0 $broker || { cat "$JUDGE_TMP/notes"; exit 1; }; sleep 0.1; done
  GOQUEUE_SERVER=$(jq -r .grpc "$JUDGE_TMP/ready")
  export GOQUEUE_SERVER
}

start "$1"
wine "$1/bin/goqueue.exe" topic create greetings
wine "$1/bin/goqueue.exe" produce greetings -m hello
kill -KILL $broker
wait $broker || true
start "$1"
[ "$(wine "$1/bin/goqueue.exe" consume greetings --group workers --max 1 | tr -d '\r')" = hello ]
