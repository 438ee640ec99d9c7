# For the OpenTelemetry Java agent, tried with 2.34: -Dotel.config.file=otel-agent.yml
# With such a file, the agent ignores its other settings, so move yours here.
file_format: "1.2"
resource:
  attributes:
    - name: service.name
      value: ${OTEL_SERVICE_NAME}
propagator:
  composite:
    - tracecontext:
    - baggage:
tracer_provider:
  processors:
    - batch:
        exporter:
          otlp_http:
            endpoint: ${OTEL_EXPORTER_OTLP_ENDPOINT:-http://localhost:4318}/v1/traces
  sampler:
    parent_based:
      # A query begins no trace of its own. Queries inside a trace are kept.
      root:
        composite/development:
          rule_based:
            rules:
              # The name of the attribute depends on the agent's semantic conventions.
              - attribute_patterns: { key: db.system, included: ["*"] }
                sampler:
                  always_off:
              - attribute_patterns: { key: db.system.name, included: ["*"] }
                sampler:
                  always_off:
              - sampler:
                  always_on:
