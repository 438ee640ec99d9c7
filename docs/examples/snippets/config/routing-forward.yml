sm:
  routing:
    forward:
      owner-wait: 10s            # how long a request waits for a shard without owner
      timeout: 1m                # how long the owner may be silent before it answers
      routes:
        legacy:
          path: /legacy/{user}/**
          key: path:user
