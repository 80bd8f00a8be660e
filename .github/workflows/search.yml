# The long searches for new bugs. A failure is a bug to fix, but it holds up no merge and no release.
name: Search for bugs

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    strategy:
      fail-fast: false
      matrix:
        search: [seeds, flaws, fuzz, soak]
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
      - run: scripts/setup --tests
      - run: scripts/search-bugs ${{ matrix.search }}

  # The release check makes its image from programs that are built already.
  dockerfile:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: docker build --file deploy/Dockerfile .
