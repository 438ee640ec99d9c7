sm:
  coordination:
    type: raft
    raft:
      address: "10.0.0.1:7400"                                   # of this instance
      peers: ["10.0.0.1:7400", "10.0.0.2:7400", "10.0.0.3:7400"] # the same on each instance
      data-dir: /var/lib/orders/raft
      ssl:
        bundle: raft
spring:
  ssl:
    bundle:
      pem:
        raft:
          reload-on-update: true # use a renewed certificate without a restart
          keystore:
            certificate: "file:/etc/orders/tls/tls.crt"
            private-key: "file:/etc/orders/tls/tls.key"
          truststore:
            certificate: "file:/etc/orders/tls/ca.crt"
