# Publishes a tagged version. CONTRIBUTING.md lists the accounts and secrets that it needs.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    outputs:
      number: ${{ steps.read.outputs.number }}
    steps:
      - uses: actions/checkout@v7
      - id: read
        name: Compare the tag with the version in the sources
        run: |
          number=$(scripts/version)
          if [ "v$number" != "$GITHUB_REF_NAME" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but the sources have $number. Set VersionPrefix, and tag that commit vX.Y.Z, without a suffix."
            exit 1
          fi
          echo "number=$number" >>"$GITHUB_OUTPUT"

  # The tests take hours, so a wrong setting must show before them.
  settings:
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - name: Check the variables and secrets
        env:
          REGISTRY_HOST: ${{ vars.REGISTRY_HOST }}
          REGISTRY_PATH: ${{ vars.REGISTRY_PATH }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          for name in REGISTRY_HOST REGISTRY_PATH REGISTRY_USER REGISTRY_TOKEN; do
            if [ -z "${!name}" ]; then
              echo "::error::Set $name in the environment 'release'."
              exit 1
            fi
          done
          if [ "$REGISTRY_PATH" != "${REGISTRY_PATH,,}" ]; then
            echo "::error::Write REGISTRY_PATH in small letters."
            exit 1
          fi
          if [ -z "$NUGET_API_KEY" ]; then
            echo "::warning::Without NUGET_API_KEY, the packages will not be published."
          fi

  test:
    needs: [version, settings]
    uses: ./.github/workflows/ci.yml

  image:
    needs: [version, test]
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@v7
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ${{ vars.REGISTRY_HOST }}
          username: ${{ vars.REGISTRY_USER }}
          password: ${{ secrets.REGISTRY_TOKEN }}
      - uses: docker/build-push-action@v7
        with:
          context: .
          platforms: linux/amd64,linux/arm64
          build-args: |
            VERSION_SUFFIX=
            COMMIT=${{ github.sha }}
          tags: ${{ vars.REGISTRY_HOST }}/${{ vars.REGISTRY_PATH }}/csmr-orleans:${{ needs.version.outputs.number }}
          push: true

  chart:
    needs: [version, image]
    runs-on: ubuntu-24.04
    environment: release
    env:
      REGISTRY: ${{ vars.REGISTRY_HOST }}/${{ vars.REGISTRY_PATH }}
    steps:
      - uses: actions/checkout@v7
      - uses: azure/setup-helm@v5
      - name: Let the chart name the published image
        run: |
          sed -i "s|^  repository: csmr-orleans\$|  repository: $REGISTRY/csmr-orleans|" helm/csmr/values.yaml
          grep -F "repository: $REGISTRY/csmr-orleans" helm/csmr/values.yaml
      - name: Push the chart
        env:
          REGISTRY_HOST: ${{ vars.REGISTRY_HOST }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
          VERSION: ${{ needs.version.outputs.number }}
        run: |
          helm package helm/csmr
          helm registry login "$REGISTRY_HOST" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_TOKEN"
          helm push "csmr-$VERSION.tgz" "oci://$REGISTRY/charts"

  site:
    needs: test
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: scripts/site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: artifacts/site
          retention-days: 30 # as long as a job can run again

  # A job of its own, so that it can run again without a second upload.
  pages:
    needs: site
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v5

  # The other parts can be published again. A package cannot, so it comes last.
  packages:
    needs: [version, chart, pages]
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - run: scripts/pack artifacts/packages
      - name: Push the packages
        working-directory: artifacts/packages
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
          VERSION: ${{ needs.version.outputs.number }}
        run: |
          # The two tools only point to their other packages, so these must be there first.
          mkdir tools
          mv "csmr.$VERSION.nupkg" "Csmr.Server.$VERSION.nupkg" tools
          for package in ./*.nupkg tools/*.nupkg; do
            dotnet nuget push "$package" --source nuget.org --api-key "$NUGET_API_KEY" --skip-duplicate
          done
      # NuGet answers for a reserved id as for a duplicate, so a push that was refused passes too.
      - name: Wait until NuGet lists each package
        working-directory: artifacts/packages
        env:
          VERSION: ${{ needs.version.outputs.number }}
        run: |
          for package in ./*.nupkg tools/*.nupkg; do
            id=$(basename "$package" ".$VERSION.nupkg")
            until dotnet package search "$id" --exact-match --source nuget.org --format json | grep -F "\"$VERSION\""; do
              if [ "$SECONDS" -gt 3600 ]; then
                echo "::error::NuGet does not list $id $VERSION after an hour. Check that your account owns this id."
                exit 1
              fi
              sleep 30
              dotnet nuget locals http-cache --clear
            done
          done
