# Three instances and their database. Build the jar, run "docker compose up --build", and open http://127.0.0.1:8081.
name: auction

x-environment: &environment
  # Without socketTimeout, a read hangs for hours if the database's host is lost.
  SPRING_DATASOURCE_URL: jdbc:postgresql://postgres:5432/auction?socketTimeout=60
  SPRING_DATASOURCE_USERNAME: auction
  SPRING_DATASOURCE_PASSWORD: &password change-me
  SM_JDBC_INITIALIZESCHEMA: always

# Port 7600 is not published: the instances reach each other on Compose's own network.
x-instance: &instance
  build: .
  depends_on:
    postgres:
      condition: service_healthy
  restart: unless-stopped
  mem_limit: 768m
  # The handoff and the web server may take 30 seconds each. By default, Docker kills after 10.
  stop_grace_period: 70s

services:
  auction-1:
    <<: *instance
    environment:
      <<: *environment
      SM_PARTICIPANT_ID: auction-1
    ports: ["127.0.0.1:8081:8080"]

  auction-2:
    <<: *instance
    environment:
      <<: *environment
      SM_PARTICIPANT_ID: auction-2
    ports: ["127.0.0.1:8082:8080"]

  auction-3:
    <<: *instance
    environment:
      <<: *environment
      SM_PARTICIPANT_ID: auction-3
    ports: ["127.0.0.1:8083:8080"]

  postgres:
    image: postgres:17
    environment:
      POSTGRES_DB: auction
      POSTGRES_USER: auction
      POSTGRES_PASSWORD: *password
    restart: unless-stopped
    healthcheck:
      # The check uses TCP, because the Unix socket already answers while the image still creates the database.
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "auction"]
      interval: 2s
      retries: 30
    volumes:
      - data:/var/lib/postgresql/data

volumes:
  data:
