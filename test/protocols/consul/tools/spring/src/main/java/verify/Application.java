package verify;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestTemplate;

/** Runs as the provider or as the consumer, depending on spring.application.name. */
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

  @RestController
  static class Routes {
    private final Environment environment;
    private final DiscoveryClient discovery;
    private final RestTemplate loadBalanced;

    Routes(Environment environment, DiscoveryClient discovery, RestTemplate loadBalanced) {
      this.environment = environment;
      this.discovery = discovery;
      this.loadBalanced = loadBalanced;
    }

    @GetMapping("/greeting")
    String greeting() {
      return environment.getProperty("greeting");
    }

    @GetMapping("/call")
    String call() {
      return loadBalanced.getForObject("http://provider/greeting", String.class);
    }

    @GetMapping("/services")
    String services() {
      return String.join(" ", discovery.getServices());
    }
  }
}
