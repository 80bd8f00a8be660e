# From a tag such as v0.4.0: packages and images for x86-64 and Arm, the chart, and their checksums.
# This workflow is linted with actionlint, but it has not run yet.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read
  packages: write

jobs:
  build:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v4
      - name: Build the packages and the image on Debian 12
        run: |
          options=(--file deploy/Dockerfile --build-arg "STREAMSOCIAL_COMMIT=$(scripts/commit)")
          docker build "${options[@]}" --target packages --tag packages .
          docker build "${options[@]}" --tag streamsocial .
          docker cp "$(docker create packages):/packages" packages
      - name: Check that the tag is the programs' version
        run: ls "packages/streamsocial_${GITHUB_REF_NAME#v}_$ARCHITECTURE.deb"
      - name: Run the demo on Debian 12 and 13
        run: |
          sudo apt-get update && sudo apt-get install -y debootstrap debian-archive-keyring
          sudo scripts/test-packages --packages packages
      - name: Push the image
        env:
          TOKEN: ${{ github.token }}
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCHITECTURE
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker tag streamsocial "$image"
          docker push "$image"
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.architecture }}
          path: packages/
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          path: release
          merge-multiple: true
      - name: Give both images one name, and pack the chart for it
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,} version=${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx imagetools create --tag "$image:$version" --tag "$image:latest" "$image:$version"-{amd64,arm64}
          docker buildx imagetools inspect "$image:$version" >release/images.txt
          yq --inplace ".image.repository = \"$image\"" deploy/helm/streamsocial/values.yaml
          helm package deploy/helm/streamsocial --version "$version" --app-version "$version" --destination release
          helm push "release/streamsocial-$version.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
      - name: Publish the files with their checksums
        working-directory: release
        run: |
          sha256sum -- * >../SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." ./* ../SHA256SUMS
