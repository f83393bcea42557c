server:
  address: 127.0.0.1
  port: 8080

spring:
  application.name: greeter
  cloud.loadbalancer.cache.enabled: false

eureka:
  client:
    service-url:
      defaultZone: http://127.0.0.1:7101/eureka/,http://127.0.0.1:7102/eureka/,http://127.0.0.1:7103/eureka/
    # Quorate never serves a stale registry, so this interval is the only delay before a change is seen.
    registry-fetch-interval-seconds: 2
  instance:
    hostname: 127.0.0.1
    ip-address: 127.0.0.1
