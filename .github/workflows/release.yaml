name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yaml

  crash:
    runs-on: ubuntu-latest
    container: python:3.15 # .ci/run installs Debian's packages
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests of upgrades build earlier releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/toolchains
      - run: .ci/run crash # make crash

  publish:
    needs: [test, crash]
    runs-on: ubuntu-latest
    timeout-minutes: 120
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false
      - name: Build the archives, the Debian package and the checksums
        run: make dist VERSION="${GITHUB_REF_NAME#v}"
      - name: Publish the image
        run: |
          version=${GITHUB_REF_NAME#v}
          image=ghcr.io/${GITHUB_REPOSITORY,,}:$version
          docker build -f configs/deploy/Dockerfile --build-arg VERSION="$version" -t "$image" .
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker push "$image"
      - name: Package the Helm chart, with the published image as its default
        run: |
          version=${GITHUB_REF_NAME#v}
          chart=configs/deploy/helm/weir
          sed -i "s,^  repository: weir$,  repository: ghcr.io/${GITHUB_REPOSITORY,,}," "$chart/values.yaml"
          helm package "$chart" --version "$version" --app-version "$version" --destination bin/dist
          cd bin/dist && sha256sum "weir-$version.tgz" >> SHA256SUMS
      - name: Publish the files
        run: gh release create "$GITHUB_REF_NAME" bin/dist/* --verify-tag --generate-notes
