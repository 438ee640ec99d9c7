services:
  n1:
    image: redis:8
    ports: ["6379"]
  n2:
    image: redis:8
    ports: ["6379"]
  sessions:
    image: redis:8
    ports: ["6379"]
    labels:
      dev.sm.pool: sessions
      dev.sm.node: s1
  etcd:
    image: quay.io/coreos/etcd:v3.6.4
    ports: ["2379"]
    environment:
      ETCD_AUTO_COMPACTION_RETENTION: 1h
      ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
      ETCD_ADVERTISE_CLIENT_URLS: http://localhost:2379
