server:
  address: 127.0.0.1
  port: 8080

spring:
  application.name: greeter
  config.import: nacos:greeter.properties
  cloud:
    loadbalancer.cache.enabled: false
    nacos:
      server-addr: 127.0.0.1:8848
      discovery.ip: 127.0.0.1
