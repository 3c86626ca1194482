# Runs as root on a system that is thrown away: installs /goqueue.deb, works with it, removes it, and purges it.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin DOTNET_ROOT=/nowhere
cd /

serve() { # starts it as the unit does, and does this with it
  setpriv --reuid goqueue --regid goqueue --clear-groups goqueue-server --config /etc/goqueue/goqueue.yaml --http-port 0 --grpc-port 0 --metrics-port 0 --peer-port 0 >/ready 2>/log &
  local server=$!
  until [ -s /ready ]; do kill -0 $server || { cat /log; exit 1; }; sleep 0.1; done
  GOQUEUE_SERVER=$(jq -r .grpc /ready) "$@"
  kill $server
  wait $server
  rm /ready
}
first() { goqueue topic create orders --partitions 1 && goqueue produce orders -m 'kept'; }
again() { [ "$(goqueue consume orders --from-beginning --max 1)" = kept ]; }

dpkg -i /goqueue.deb
[ "$(stat -c '%U %a' /var/lib/goqueue)" = 'goqueue 750' ]
if command -v systemd-analyze >/dev/null; then systemd-analyze verify /lib/systemd/system/goqueue.service; fi
serve first

echo '# mine' >>/etc/goqueue/goqueue.yaml
dpkg -r goqueue
[ ! -e /usr/bin/goqueue ]
dpkg -i /goqueue.deb
grep -q '^# mine' /etc/goqueue/goqueue.yaml
serve again

dpkg -P goqueue
[ ! -e /var/lib/goqueue ] && [ ! -e /etc/goqueue/goqueue.yaml ] && ! getent passwd goqueue
