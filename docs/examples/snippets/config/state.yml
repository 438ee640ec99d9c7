sm:
  shards:
    # a directory will do as well
    state-store: database
    # left out: only when the last instance stops
    snapshot-interval: 1m
