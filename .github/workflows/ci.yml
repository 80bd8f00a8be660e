# All tests and a short demo, as .ci/run has them; pictures of the dashboard in every state are kept to be looked at.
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
    container: swift:6.3-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update && apt-get install -y --no-install-recommends git python3
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: screenshots
          path: .build/screenshots/*.png
          include-hidden-files: true
          if-no-files-found: warn
          retention-days: 30

  # Planted flaws need a build of their own.
  simulate:
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: scripts/setup
      - run: scripts/simulate --seeds 1000
      - run: scripts/simulate --flaws
