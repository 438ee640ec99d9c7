sm:
  cache:
    pools:
      default:
        values:
          max-size: 1MB         # larger values are rejected
          compress-above: 4KB   # larger values are compressed
        nodes:
          n1: { url: "memory:" }
