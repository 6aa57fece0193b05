# Runs the README's test command for a pull request. GitHub sets the variable CI, which adds all checks of Error Prone.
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
