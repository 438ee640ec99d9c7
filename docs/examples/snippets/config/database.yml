sm:
  jdbc:
    initialize-schema: always
