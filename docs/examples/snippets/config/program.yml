sm:
  shards:
    program:
      url: http://127.0.0.1:9000
