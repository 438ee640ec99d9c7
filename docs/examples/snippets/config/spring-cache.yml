sm:
  cache:
    pools:
      default:
        nodes:
          n1: { url: "memory:" }
      sessions:
        nodes:
          s1: { url: "memory:" }
    spring:
      ttl: 1h                   # default TTL
      null-values: true         # cache null too
      transaction-aware: false  # true: writes wait for the commit
    caches:
      books: { ttl: 10m }
      logins: { pool: sessions, ttl: 30m, null-values: false }
