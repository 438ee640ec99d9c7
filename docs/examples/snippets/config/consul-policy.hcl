key_prefix "sm/" { policy = "write" }
