# to register the application, and the Pushgateways of a proxy
service "orders" { policy = "write" }
service "pushgateway" { policy = "write" }
# to find instances
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
