# Publishes the Home Assistant add-on of a release: its images, and then the
# branch that users add as a repository. See docs/contributing/build-and-test.md.
name: Add-on

on:
  push:
    tags: ['v*']

permissions:
  contents: read

concurrency:
  group: addon

defaults:
  run:
    shell: bash

env:
  BRANCH: home-assistant
  URL: ${{ github.server_url }}/${{ github.repository }}

jobs:
  describe:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      image: ${{ steps.names.outputs.image }}
      version: ${{ steps.names.outputs.version }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check that the tag is the version, which the Supervisor pulls
        id: names
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}-addon
          version=${GITHUB_REF_NAME#v}
          packaging/home_assistant/make_addon.sh build/store "$URL" "$image"
          if ! grep -qxF "version: \"$version\"" build/store/qres/config.yaml; then
            echo "::error::The tag $GITHUB_REF_NAME is not the version in CMakeLists.txt."
            exit 1
          fi
          printf 'image=%s\nversion=%s\n' "$image" "$version" >>"$GITHUB_OUTPUT"

  image:
    needs: describe
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: aarch64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    env:
      ARCH: ${{ matrix.arch }}
      VERSION: ${{ needs.describe.outputs.version }}
      TAG: ${{ needs.describe.outputs.image }}:${{ needs.describe.outputs.version }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Build the local add-on, as the Supervisor would
        run: |
          packaging/home_assistant/make_addon.sh build/addon
          docker build --provenance=false --tag "$TAG" \
            --label io.hass.type=app --label io.hass.name=QRES \
            --label "io.hass.version=$VERSION" --label "io.hass.arch=$ARCH" \
            --label "io.hass.url=$URL" --label "org.opencontainers.image.source=$URL" \
            build/addon
      - name: Start it, and wait for its health check
        run: |
          mkdir build/data
          jq -n --arg token "$(openssl rand -hex 16)" \
            '{token: $token, hosts: [], settings: [], secrets: []}' >build/data/options.json
          docker run --detach --name addon --network none --health-interval 2s \
            --volume "$PWD/build/data:/data" "$TAG"
          trap 'docker logs addon' EXIT
          for _ in {1..60}; do
            [ "$(docker inspect --format '{{.State.Health.Status}}' addon)" != healthy ] || exit 0
            sleep 2
          done
          exit 1
      - name: Push it
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker push "$TAG"

  repository:
    needs: [describe, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      packages: write
    env:
      IMAGE: ${{ needs.describe.outputs.image }}
      VERSION: ${{ needs.describe.outputs.version }}
    steps:
      - uses: actions/checkout@v6
      - name: Join the images, and check that anyone can pull them
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          docker buildx imagetools create --tag "$IMAGE:$VERSION" "$IMAGE:$VERSION"-{amd64,aarch64}
          docker logout ghcr.io
          if ! docker buildx imagetools inspect "$IMAGE:$VERSION"; then
            echo "::error::Make the package $IMAGE public in its settings, and run this job again."
            exit 1
          fi
      - name: Update the branch
        # The Supervisor offers any different version as an update, also an older one.
        run: |
          parent=()
          if [ -n "$(git ls-remote --heads origin "refs/heads/$BRANCH")" ]; then
            git fetch --depth 1 origin "refs/heads/$BRANCH"
            parent=(-p "$(git rev-parse FETCH_HEAD)")
            published=$(git show FETCH_HEAD:qres/config.yaml | sed -n 's/^version: "\(.*\)"/\1/p')
            if ! printf '%s\n' "$published" "$VERSION" | sort -CV; then
              echo "::notice::The branch keeps the newer version $published."
              exit 0
            fi
          fi
          packaging/home_assistant/make_addon.sh build/store "$URL" "$IMAGE"
          git read-tree --empty
          git --work-tree build/store add --all
          commit=$(git -c "user.name=$GITHUB_ACTOR" -c "user.email=$GITHUB_ACTOR@users.noreply.github.com" \
            commit-tree "${parent[@]}" -m "Publish the add-on $VERSION" "$(git write-tree)")
          git push origin "$commit:refs/heads/$BRANCH"
          echo "Add-on repository: \`$URL#$BRANCH\`" >>"$GITHUB_STEP_SUMMARY"
