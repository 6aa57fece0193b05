# Builds the packages of a tag such as v1.2.3, tests them, drafts a release with them, and publishes the manual.
name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  release:
    runs-on: ubuntu-24.04
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          # The checks of compatibility build the earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/languages

      - name: The name of the image, which must be in lower case
        run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"

      - name: The tag is the version, and the owner has filled the placeholders
        run: |
          [ "v$(deploy/set-version --check)" = "$GITHUB_REF_NAME" ]
          ! grep -nE 'OWNER|REPOSITORY_URL' SECURITY.md claviger-bom/pom.xml clients/python/README.md

      - name: Rehearse the release, and build and test the packages
        run: .ci/release

      - name: The same bytes when built again
        run: |
          git worktree add ../again
          ../again/deploy/package
          diff target/packages/SHA256SUMS ../again/target/packages/SHA256SUMS

      - name: Build the image, and use it
        run: |
          docker build -t "$IMAGE:${GITHUB_REF_NAME#v}" -f deploy/Dockerfile target/packages
          docker run -d --name server "$IMAGE:${GITHUB_REF_NAME#v}" claviger serve --insecure
          timeout 60 sh -c 'until docker exec server claviger run test -- true; do sleep 1; done'

      - name: Publish
        run: |
          helm lint --strict deploy/helm
          helm package deploy/helm --destination target/packages
          echo "$GH_TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          docker push "$IMAGE:${GITHUB_REF_NAME#v}"
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." target/packages/*

  site:
    needs: release
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      pages: write
      id-token: write
    environment: github-pages
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/languages
      - run: deploy/site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: target/site
      - uses: actions/deploy-pages@v5
