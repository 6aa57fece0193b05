# Runs the README's test command and the whole CI for a pull request. GitHub sets the variable CI, which adds all checks of Error Prone.
name: test
on: pull_request

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        java: [17, 25]
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - run: mvn -B verify
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-of-java-${{ matrix.java }}
          path: "**/target/surefire-reports"

  # Also checks Python, Node and the two promises. The script installs its programs from Debian.
  ci:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      # The tests wait for orphaned processes to end, so process 1 must collect them.
      options: --init --shm-size=1g
    timeout-minutes: 90
    env:
      LANG: C.UTF-8
    steps:
      - name: Install what the next steps need
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 ca-certificates curl git procps
      - uses: actions/checkout@v4
        with:
          # The checks of compatibility build the earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: git config --global --add safe.directory '*' && .ci/run
