sm:
  cache:
    jdbc:
      initialize-schema: always   # or embedded, never
    pools:
      reports:
        timeout: 5s
        nodes:
          m1: { url: "jdbc:mariadb://10.0.0.1/cache", username: sm, password: "${DB_PASSWORD:}" }
          m2: { url: "jdbc:mariadb://10.0.0.2/cache?sslMode=verify-full", username: sm, password: "${DB_PASSWORD:}" }
