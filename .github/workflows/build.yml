name: Build

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    uses: ./.github/workflows/debian.yml
    with:
      script: .ci/run
      minutes: 60
