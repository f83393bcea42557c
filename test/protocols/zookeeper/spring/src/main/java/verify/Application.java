package verify;

import java.nio.charset.StandardCharsets;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.zookeeper.CuratorFrameworkCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/** A provider and consumer that uses either ZooKeeper or Consul, depending on its properties. */
@SpringBootApplication
public class Application {
  public static void main(String[] args) {
    SpringApplication.run(Application.class, args);
  }

  @Bean
  @LoadBalanced
  RestTemplate loadBalanced() {
    return new RestTemplate();
  }

  @Bean
  CuratorFrameworkCustomizer logIn(@Value("${quorate.token}") String token) {
    return builder -> builder.authorization("token", token.getBytes(StandardCharsets.UTF_8));
  }

  @RestController
  static class Routes {
    private final String name;
    private final DiscoveryClient discovery;
    private final RestTemplate loadBalanced;

    Routes(@Value("${spring.application.name}") String name, DiscoveryClient discovery, RestTemplate loadBalanced) {
      this.name = name;
      this.discovery = discovery;
      this.loadBalanced = loadBalanced;
    }

    @GetMapping("/name")
    String name() {
      return name;
    }

    @GetMapping("/call/{service}")
    String call(@PathVariable String service) {
      return loadBalanced.getForObject("http://" + service + "/name", String.class);
    }

    @GetMapping("/uris/{service}")
    String uris(@PathVariable String service) {
      return discovery.getInstances(service).stream().map(each -> each.getUri().toString()).sorted().toList().toString();
    }
  }
}
