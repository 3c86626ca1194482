name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # `make nightly` runs long-tests, chaos-bugs, test-slow, acceptance, upgrade-test, kubernetes-test, the main test suites with stalled threads, and the installation tests.
  nightly:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # upgrade-test builds the previous release from the history
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v2
      - run: docker build -f deploy/Dockerfile -t goqueue .
      - run: sudo git config --system --add safe.directory '*'
      # The runner has cgroup v2, so the Kubernetes test cannot start its own cluster.
      - run: sudo env "PATH=$PATH" kind create cluster --wait 5m
      # As root, because the faults use network namespaces.
      - run: sudo --preserve-env=CI,DOTNET_ROOT env "PATH=$PATH" make nightly KUBERNETES_CONTEXT=kind-kind KUBERNETES_LOAD_IMAGE='kind load image-archive'
  # Real clusters under faults: both engines of the metadata quorum, tiered topics, bad disks and the soak test.
  faults:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        target:
          - soak
          - quorum ENGINE=dotnext
          - quorum ENGINE=builtin
          - chaos CHAOS="--tiered --faults kill-all,power-all,disk-wiped --mixtures 3 --seconds 180"
          - chaos ENGINE=dotnext CHAOS="--faults disk-hung,stop-older,stop-hung,stop-delete,stop-flip,stop-truncate --seconds 180"
          - chaos ENGINE=builtin CHAOS="--faults disk-hung,stop-older,stop-hung,stop-delete,stop-flip,stop-truncate --seconds 180"
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: sudo --preserve-env=CI,DOTNET_ROOT env "PATH=$PATH" make ${{ matrix.target }}
