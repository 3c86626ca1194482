# usage: arm64.sh FOLDER      the archive for arm64 in FOLDER does the same main job, under QEMU and with the libraries of this distribution
set -euo pipefail
system=$JUDGE_TMP/arm64
bash "$(dirname "$0")/arm64-libraries.sh" "$system"
cd "$system"
# .NET writes its code through a second mapping, so QEMU can keep an outdated translation of it.
export DOTNET_EnableWriteXorExecute=0
arm64=(qemu-aarch64-static -L "$system/root" -E LD_LIBRARY_PATH="$system/root/lib/aarch64-linux-gnu:$system/root/usr/lib/aarch64-linux-gnu")

"${arm64[@]}" "$1/bin/goqueue-server" --data "$system/data" --bind 127.0.0.1 --http-port 0 --grpc-port 0 --metrics-port 0 --peer-port 0 >ready 2>notes &
broker=$!
until [ -s ready ]; do kill -0 $broker || { cat notes; exit 1; }; sleep 0.1; done
GOQUEUE_SERVER=$(jq -r .grpc ready)
export GOQUEUE_SERVER
"${arm64[@]}" "$1/bin/goqueue" topic create greetings
"${arm64[@]}" "$1/bin/goqueue" produce greetings -m hello
[ "$("${arm64[@]}" "$1/bin/goqueue" consume greetings --group workers --max 1)" = hello ]
kill $broker
wait $broker
