# Runs the lanes of .ci/run side by side.
# GitHub sets the variable CI, which adds all checks of Error Prone.
name: test
on:
  pull_request:
  push:
    branches: ["**"]

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # The script installs its other programs from Debian.
  lane:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        lane: [lint, java, long-tests, clients, replaced-tools, compatibility, faults]
    container:
      image: debian:12
      # The tests wait for orphaned processes to end, so process 1 must collect them.
      options: --init --shm-size=1g
    timeout-minutes: 60
    env:
      LANG: C.UTF-8
    steps:
      - name: Install what the next steps need
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 ca-certificates curl git procps
      - uses: actions/checkout@v7
        with:
          # The checks of compatibility and the crash tests build releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/languages
      - run: git config --global --add safe.directory '*' && .ci/run ${{ matrix.lane }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-of-${{ matrix.lane }}
          path: "**/target/surefire-reports"
          if-no-files-found: ignore
