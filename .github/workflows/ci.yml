# Runs .ci/run: the linters, the tests and a short demo. Pictures of the dashboard in every state are kept to be looked at.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # Tests mount small disks, cut networks, and wait until orphaned brokers are gone.
      options: --privileged --init
    timeout-minutes: 90
    env:
      KAFKA_HOME: /opt/kafka # without it, the tests with Apache Kafka fail
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends curl git openjdk-17-jdk-headless python3
      - name: Install Apache Kafka
        run: |
          mkdir "$KAFKA_HOME"
          curl -fsSL https://archive.apache.org/dist/kafka/4.3.1/kafka_2.13-4.3.1.tgz | tar -xz --strip-components 1 -C "$KAFKA_HOME"
      - uses: azure/setup-helm@v4
      - uses: mamba-org/setup-micromamba@v2 # scripts/setup installs SeaweedFS and MinIO with it
        with:
          init-shell: none
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: screenshots
          path: .build/screenshots/*.png
          include-hidden-files: true
          if-no-files-found: warn
          retention-days: 30

  # The build of packages and images optimizes more modules, so it can fail where the tests' build does not.
  shipped:
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      options: --init
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: scripts/setup --tests
      - run: OPTIMIZE_ALL=1 Integration/run test_shipped_binaries.py test_version.py

  # What a newcomer does on a Mac: the launcher installs the libraries, builds, and runs the demo.
  macos:
    runs-on: macos-26
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: ./streamsocial demo --duration 15 --rate 2000 --data-dir "$RUNNER_TEMP/cluster"
