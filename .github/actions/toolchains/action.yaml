name: Toolchains
description: Installs the toolchains that .ci/run expects, apart from Python, which the container has.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version: '1.27' # its latest patch; go-version-file would install exactly the one in go.mod
        cache: false
    - uses: actions/setup-node@v5
      with:
        node-version: '26'
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: '25'
    - name: Install Maven
      shell: bash
      env:
        VERSION: 3.10.3
      run: |
        from=https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven
        curl -fsSL --max-time 300 "$from/$VERSION/apache-maven-$VERSION-bin.tar.gz" | tar -xz -C /opt
        echo "/opt/apache-maven-$VERSION/bin" >> "$GITHUB_PATH"
