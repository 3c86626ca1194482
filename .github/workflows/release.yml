name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: write
jobs:
  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - name: The tag is the version
        run: grep -q "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - run: make package
      - name: Try what is released
        run: docker build -f deploy/Dockerfile -t goqueue . && sudo --preserve-env=PATH,DOTNET_ROOT make acceptance-test TESTS="install container packages-from-git"
      - name: NuGet and npm packages
        run: |
          for project in Client Testing Cli; do dotnet pack src/GoQueue.$project -o dist; done
          (cd clients/typescript && npm ci && npm pack --pack-destination ../../dist)
          cd dist && rm SHA256SUMS && sha256sum * > SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: archives
          path: dist/goqueue-*
      - run: gh release create "$GITHUB_REF_NAME" --draft --generate-notes dist/*
        env:
          GH_TOKEN: ${{ github.token }}

  other-systems:
    needs: packages
    strategy:
      matrix:
        include:
          - { system: macos-15, archive: osx-arm64 }
          - { system: windows-latest, archive: win-x64 }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 15
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: archives
      - run: if [ -e goqueue-*-${{ matrix.archive }}.zip ]; then unzip -q goqueue-*-${{ matrix.archive }}.zip; else tar -xzf goqueue-*-${{ matrix.archive }}.tar.gz; fi
      - run: bash tests/acceptance/install/main-job.sh "$(find . -maxdepth 1 -type d -name 'goqueue-*')"
