sm:
  console:
    enabled: true
    path: /sm/console       # the default
    read-only: true         # the default
    operator-role: SM_OPERATOR
