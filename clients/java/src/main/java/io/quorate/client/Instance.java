package io.quorate.client;

import java.net.URI;
import java.util.Map;

/** An instance of the service "namespace/name". An empty ID becomes one made of the address and port. */
public record Instance(String service, String id, String address, int port, String zone, String version, int weight,
    Map<String, String> metadata) {
  /** Copies the metadata. */
  public Instance {
    id = id.isEmpty() ? (address + "-" + port).replaceAll("[^A-Za-z0-9.]+", "-").replaceFirst("^-", "") : id;
    metadata = Map.copyOf(metadata);
  }

  /** Reads QUORATE_SERVICE (by default, the argument), QUORATE_ADDRESS, PORT, QUORATE_ZONE and QUORATE_VERSION. */
  public static Instance fromEnv(String service) {
    var env = Client.withoutBlanks(System.getenv());
    return new Instance(env.getOrDefault("QUORATE_SERVICE", service), "",
        env.getOrDefault("QUORATE_ADDRESS", "127.0.0.1"), Integer.parseInt(env.getOrDefault("PORT", "8080")),
        env.getOrDefault("QUORATE_ZONE", ""), env.getOrDefault("QUORATE_VERSION", ""), 100, Map.of());
  }

  /** Returns the HTTP URI of a path on this instance. */
  public URI uri(String path) {
    String host = address.contains(":") ? "[" + address + "]" : address;
    return URI.create("http://" + host + ":" + port + (path.startsWith("/") ? "" : "/") + path);
  }
}
