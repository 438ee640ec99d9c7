name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    uses: ./.github/workflows/debian.yml
    with:
      script: .ci/nightly
      minutes: 240
      # the parts 'spike', 'hosts' and 'deploy' create network namespaces and firewall rules
      container-options: --privileged
