spring:
  cache:
    redis:
      time-to-live: 1h
sm:
  cache:
    spring:
      enabled: true
    caches:
      logins: { pool: sessions }  # all other caches use the pool "default"
    pools:
      default:
        nodes:
          n1: { url: "memory:" }
      sessions:
        nodes:
          s1: { url: "memory:" }
