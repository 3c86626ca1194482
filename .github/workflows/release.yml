name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: write
jobs:
  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - name: The tag is the version of every package
        run: |
          version=${GITHUB_REF_NAME#v}
          grep -qF "<Version>$version</Version>" Directory.Build.props
          grep -qxF "version = \"$version\"" clients/python/pyproject.toml
          [ "$(jq -r .version clients/typescript/package.json)" = "$version" ]
      - run: make package
      - name: Try what is released
        run: |
          docker build -f deploy/Dockerfile -t goqueue --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          sudo --preserve-env=DOTNET_ROOT env "PATH=$PATH" make acceptance-test TESTS="install container container-packages packages-from-git"
          sudo chown -R "$USER" .
          docker save goqueue -o image.tar
      - name: NuGet, npm and Python packages
        run: |
          dotnet pack deploy/package/libraries.slnf -c Release -o dist -p:GoQueueImage="ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/goqueue:${GITHUB_REF_NAME#v}"
          dotnet pack src/GoQueue.Cli -o dist
          (cd clients/typescript && npm ci && npm pack --pack-destination ../../dist)
          pipx run build clients/python --outdir python-dist
          cp python-dist/* dist
          cd dist && rm SHA256SUMS && sha256sum -- * > SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            dist/*.nupkg
            dist/*.tgz
            python-dist
            image.tar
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

  # One job per registry, so that a failed upload can be run again on its own.
  publish:
    needs: other-systems
    strategy:
      fail-fast: false
      matrix:
        registry: [image, nuget, npm, pypi]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
      packages: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - if: matrix.registry == 'image'
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker load -i image.tar
          docker login ghcr.io -u "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          image=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/goqueue
          docker tag goqueue "$image:${GITHUB_REF_NAME#v}"
          [[ $GITHUB_REF_NAME == *-* ]] || docker tag goqueue "$image:latest"
          docker push --all-tags "$image"
      - if: matrix.registry == 'nuget'
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: dotnet nuget push 'dist/*.nupkg' --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
      - if: matrix.registry == 'npm'
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          if [[ $GITHUB_REF_NAME == *-* ]]; then tag=next; else tag=latest; fi
          npm publish ./dist/*.tgz --access public --tag "$tag"
      - if: matrix.registry == 'pypi'
        uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: python-dist
