sm.coordination:
  type: etcd
  etcd.endpoints: ["http://10.0.1.1:2379"] # list each server of the cluster
