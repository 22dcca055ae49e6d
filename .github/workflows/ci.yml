name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by release.yml

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # .ci/run reads the trailers of the last commits
      - uses: actions/setup-dotnet@v6
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
      # As root, the tests install their tools, and make their own networks and disks.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run ${{ github.ref_type == 'tag' && '--all' || '' }}
