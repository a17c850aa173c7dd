# A tag such as v0.1.0 publishes the image and the chart to this repository's packages, and a release with the wheel and
# the chart. A run by hand only builds and tries them.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions: {}

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # the release
      packages: write # the image and the chart
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false

      - name: Read the version
        run: |
          version=$(python3 -c 'import tomllib; print(tomllib.load(open("pyproject.toml", "rb"))["project"]["version"])')
          if [[ $GITHUB_REF_TYPE == tag && $GITHUB_REF_NAME != "v$version" ]]; then
            echo "The tag is $GITHUB_REF_NAME, but pyproject.toml has the version $version." >&2
            exit 1
          fi
          {
            echo "VERSION=$version"
            echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}"
            echo "CHARTS=oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
          } >>"$GITHUB_ENV"

      - name: Build and try the image
        run: |
          docker build --file deploy/Dockerfile --tag "$IMAGE:$VERSION" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          echo '/k8s deploy myapp v2' | docker run --rm --interactive --read-only --tmpfs /tmp "$IMAGE:$VERSION" demo | grep 'rolled out'

      - name: Build the wheel, and the chart with the name of the image
        run: |
          sed --in-place "s|^  repository: \"\".*|  repository: $IMAGE|" deploy/chart/values.yaml
          helm lint --strict deploy/chart --set kubeconfig=true --set-file policy=deploy/policy.yaml
          helm package deploy/chart --destination dist --version "$VERSION" --app-version "$VERSION"
          python3 -m venv "$RUNNER_TEMP/tools"
          "$RUNNER_TEMP/tools/bin/pip" install --quiet --require-hashes --requirement requirements-build.lock
          "$RUNNER_TEMP/tools/bin/python" -m hatchling build --target wheel

      - name: Publish
        if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$IMAGE:$VERSION"
          helm push "dist/steersman-$VERSION.tgz" "$CHARTS"
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes "Image: $IMAGE:$VERSION. Chart: $CHARTS/steersman."
