package example.quorate;

import com.google.gson.Gson;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** Keeps an instance registered until it is closed. Uses Consul's API, because /api/v1 cannot register instances. */
public final class Registration extends Worker {
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(3);

  private final Client client;
  private final String namespace;
  private final String id;
  private final String definition;
  private boolean registered;

  public static Registration start(Client client, String namespace, String service, Instance instance) {
    var registration = new Registration(client, namespace, service, instance);
    registration.start();
    return registration;
  }

  private Registration(Client client, String namespace, String service, Instance instance) {
    super("registration");
    this.client = client;
    this.namespace = namespace;
    this.id = instance.id();
    this.definition = new Gson().toJson(Map.of(
        "Name", service,
        "ID", id,
        "Address", instance.address(),
        "Port", instance.port(),
        "Check", Map.of("TTL", TTL.toSeconds() + "s", "DeregisterCriticalServiceAfter", "1m")));
  }

  @Override
  void step() throws IOException, InterruptedException {
    if (!registered) {
      put("service/register", definition);
      registered = true;
    }
    try {
      put("check/pass/service:" + id, "");
    } catch (Client.StatusException e) {
      if (e.status == 404) { // The instance expired or was deregistered.
        registered = false;
      }
      throw e;
    }
    Thread.sleep(HEARTBEAT_INTERVAL.toMillis());
  }

  @Override
  void finish() throws IOException, InterruptedException {
    put("service/deregister/" + id, "");
  }

  private void put(String path, String body) throws IOException, InterruptedException {
    client.put("/v1/agent/" + path, Map.of("ns", namespace), body);
  }
}
