package example.quorate;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;

/** Keeps an instance registered until it is closed, and then drains and deregisters it. */
public final class Registration extends Worker {
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(3);
  private static final Duration DRAIN_WAIT = Duration.ofSeconds(20);
  private static final Gson GSON = new Gson();

  private final Client client;
  private final String path;
  private final Instance instance;
  private volatile String lease;

  public static Registration start(Client client, String namespace, String service, Instance instance) {
    var registration = new Registration(client, namespace, service, instance);
    registration.start();
    return registration;
  }

  private Registration(Client client, String namespace, String service, Instance instance) {
    super("registration");
    this.client = client;
    this.path = "/api/v1/services/" + namespace + "/" + service + "/instances/" + instance.id();
    this.instance = instance;
  }

  @Override
  void step() throws IOException, InterruptedException {
    if (lease != null) {
      send("POST", "/renew", Map.of("lease", lease), Duration.ZERO);
    }
    if (lease == null) {
      Map<String, Object> definition = Map.of(
          "address", instance.address(),
          "port", instance.port(),
          "ttlMs", TTL.toMillis(),
          // With a request ID, a retry on another member returns the same lease.
          "requestId", UUID.randomUUID().toString());
      lease = send("PUT", "", definition, Duration.ZERO).get("lease").getAsString();
    }
    Thread.sleep(HEARTBEAT_INTERVAL.toMillis());
  }

  @Override
  void finish() throws IOException, InterruptedException {
    try {
      if (lease != null) {
        var drain = send("POST", "/drain", Map.of("lease", lease, "waitMs", DRAIN_WAIT.toMillis()), DRAIN_WAIT);
        if (drain != null && !drain.get("done").getAsBoolean()) {
          LOG.log(Level.WARNING, "some consumers may still send requests: {0}", drain);
          Thread.sleep(drain.get("remainingMs").getAsLong());
        }
      }
    } finally {
      if (lease != null) {
        send("DELETE", "", Map.of("lease", lease), Duration.ZERO);
      }
    }
  }

  /** If the instance expired or was removed, forgets the lease and returns null. */
  private JsonObject send(String method, String action, Map<String, Object> fields, Duration wait)
      throws IOException, InterruptedException {
    try {
      return GSON.fromJson(client.write(method, path + action, GSON.toJson(fields), wait).body(), JsonObject.class);
    } catch (Client.StatusException e) {
      if (lease == null || e.status != 404) {
        throw e;
      }
      lease = null;
      return null;
    }
  }
}
