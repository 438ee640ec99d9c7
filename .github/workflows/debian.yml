# Runs a script of .ci as root on Debian, whose packages .ci/setup installs.
name: Run on Debian

on:
  workflow_call:
    inputs:
      script:
        type: string
        required: true
      minutes:
        type: number
        required: true
      container-options:
        type: string
        default: ""

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      image: debian:12
      # Without --init, the processes that tests kill would stay as zombies. Chromium needs the shared memory.
      options: --init --shm-size=1g ${{ inputs.container-options }}
    env:
      LANG: C.UTF-8
    steps:
      - name: Install the tools
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends git ca-certificates curl unzip bzip2 procps
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # the nightly part 'upgrade' builds an earlier commit
          fetch-depth: 0
      - name: Let git read the checkout, which belongs to a user outside the container
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Put the wrapper's Maven on the path, for the examples
        run: ./mvnw -B --version | sed -n 's|^Maven home: \(.*\)|\1/bin|p' >> "$GITHUB_PATH"
      - name: Install Node.js for the nightly part 'site'
        if: inputs.script == '.ci/nightly'
        uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Run ${{ inputs.script }}
        env:
          SCRIPT: ${{ inputs.script }}
        run: '"$SCRIPT"'
