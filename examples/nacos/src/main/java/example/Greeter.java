package example;

import java.util.List;
import java.util.Optional;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerInterceptor;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** An ordinary Spring Cloud Alibaba application. Nothing in it is specific to Quorate. */
@SpringBootApplication
@RestController
public class Greeter {
  private final Greeting greeting;
  private final DiscoveryClient discovery;
  private final RestClient balanced;
  private final int port;

  Greeter(
      Greeting greeting,
      DiscoveryClient discovery,
      LoadBalancerInterceptor balancer,
      @Value("${server.port}") int port) {
    this.greeting = greeting;
    this.discovery = discovery;
    this.balanced = RestClient.builder().requestInterceptor(balancer).build();
    this.port = port;
  }

  public static void main(String[] args) {
    SpringApplication.run(Greeter.class, args);
  }

  @GetMapping("/hello")
  String hello() {
    return greeting.from(port) + "\n";
  }

  /** The health check fails while the configured greeting cannot be formatted. */
  @GetMapping("/health")
  ResponseEntity<String> health() {
    try {
      greeting.from(port);
      return ResponseEntity.ok("UP\n");
    } catch (IllegalArgumentException error) {
      return ResponseEntity.status(503).body(error + "\n");
    }
  }

  /** Calls a greeter, or another service, by name. */
  @GetMapping({"/call", "/call/{service}"})
  String call(@PathVariable Optional<String> service) {
    return balanced.get().uri("http://{service}/hello", service.orElse("greeter")).retrieve().body(String.class);
  }

  @GetMapping("/instances/{service}")
  List<String> instances(@PathVariable String service) {
    return discovery.getInstances(service).stream().map(each -> each.getUri().toString()).sorted().toList();
  }
}
