# Finds a container engine and the image, or skips the test. Source it; it sets $image and DOCKER_HOST.
# shellcheck shell=bash
image=${GOQUEUE_IMAGE:-goqueue}
if [ -z "${DOCKER_HOST:-}" ] && ! [ -S /var/run/docker.sock ]; then
  command -v podman >/dev/null || { echo "neither Docker nor podman is here"; exit 77; }
  export DOCKER_HOST=unix://$JUDGE_TMP/podman.sock ASPIRE_CONTAINER_RUNTIME=podman
  podman system service --time=0 "$DOCKER_HOST" >"$JUDGE_TMP/podman" 2>&1 &
  trap 'kill $! && wait' EXIT
  for _ in $(seq 100); do [ -S "$JUDGE_TMP/podman.sock" ] && break; sleep 0.1; done
fi
export DOCKER_HOST=${DOCKER_HOST:-unix:///var/run/docker.sock}
export TESTCONTAINERS_RYUK_DISABLED=true # its image may not be had here; the program removes what it starts
curl -fsS --unix-socket "${DOCKER_HOST#unix://}" "http://engine/images/$image/json" >/dev/null 2>&1 || { echo "there is no image $image (docker build -f deploy/Dockerfile -t $image .)"; exit 77; }
