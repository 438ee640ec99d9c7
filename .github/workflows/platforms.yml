# Runs the README's test command with only a JDK, on other systems than the Debian of the other workflows.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: windows-latest, java: 25 }
          - { os: macos-latest, java: 25 }
          # raise this with each release of the JDK
          - { os: ubuntu-latest, java: 27 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:
      MAVEN_ARGS: --batch-mode --no-transfer-progress
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
      - run: ./mvnw verify
