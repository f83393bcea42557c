package io.quorate.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** An instance of the service "namespace/name". An empty ID becomes one made of the address and port. */
public record Instance(String service, String id, String address, int port, String zone, String version, int weight,
    Map<String, String> metadata) {
  // The default address until the endpoints are known. Its identity tells it from an explicit 127.0.0.1, also in a copy
  // of the record, which cannot have a hidden field.
  private static final String DEFAULT_ADDRESS = new String("127.0.0.1");
  // How long a start waits for DNS to find the route to the cluster.
  private static final int LOOKUP_MS = 2_000;

  /** Copies the metadata. */
  public Instance {
    id = id.isEmpty() ? defaultId(address, port) : id;
    metadata = Map.copyOf(metadata);
  }

  /**
   * Reads QUORATE_SERVICE (by default, the argument), QUORATE_ADDRESS, PORT, QUORATE_ZONE and QUORATE_VERSION. The
   * default address is this host's on the route to QUORATE_ENDPOINTS, or a wildcard if that route is unknown.
   */
  public static Instance fromEnv(String service) {
    var env = Client.withoutBlanks(System.getenv());
    var me = new Instance(env.getOrDefault("QUORATE_SERVICE", service), "",
        env.getOrDefault("QUORATE_ADDRESS", DEFAULT_ADDRESS), Integer.parseInt(env.getOrDefault("PORT", "8080")),
        env.getOrDefault("QUORATE_ZONE", ""), env.getOrDefault("QUORATE_VERSION", ""), 100, Map.of());
    String endpoints = env.get("QUORATE_ENDPOINTS");
    return endpoints == null ? me : me.locate(List.of(endpoints.split("[,\\s]+")));
  }

  /**
   * Fills in a default address, and makes the default ID of a wildcard unique. A wildcard stays, because servers listen
   * on it. The registration replaces it.
   */
  Instance locate(List<String> endpoints) {
    boolean hasDefaultId = id.equals(defaultId(address, port));
    boolean isDefault = address == DEFAULT_ADDRESS;
    if (!isDefault && !(hasDefaultId && Hosts.isWildcard(address))) {
      return this;
    }
    Optional<String> route = Optional.empty();
    try {
      route = Route.addressFor(endpoints, Deadline.in(LOOKUP_MS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // The ID should not depend on whether DNS works, because programs name their cache files after it.
    String host = route.orElseGet(Route::likelyHost);
    String located = isDefault ? route.orElse(host.contains(":") ? "::" : "0.0.0.0") : address;
    String locatedId = hasDefaultId ? defaultId(host, port) : id;
    return new Instance(service, locatedId, located, port, zone, version, weight, metadata);
  }

  private static String defaultId(String address, int port) {
    return (address + "-" + port).replaceAll("[^A-Za-z0-9.]+", "-").replaceFirst("^-", "");
  }

  /** Returns the HTTP URI of a path on this instance. */
  public URI uri(String path) {
    String host = address.contains(":") && !address.startsWith("[") ? "[" + address + "]" : address;
    return URI.create("http://" + host + ":" + port + (path.startsWith("/") ? "" : "/") + path);
  }

  /** Returns true for a host name or an IP address, and false for a URL or a host with a port, for example. */
  boolean hasValidAddress() {
    if (address.contains(":")) {
      try {
        // Unlike InetAddress, URI never looks up a name. It allows fewer characters in a zone ID than systems do.
        String host = address.replaceFirst("^\\[(.*)]$", "$1").replaceFirst("%[\\w.-]+$", "");
        return new URI("//[" + host + "]").getHost().length() == host.length() + 2;
      } catch (URISyntaxException e) {
        return false;
      }
    }
    String[] labels = address.replaceFirst("\\.$", "").split("\\.", -1);
    boolean isNumeric = address.matches("[\\d.]+");
    String label = isNumeric ? "25[0-5]|(2[0-4]|1\\d|[1-9])?\\d" : "(?!-)[\\w\\P{ASCII}-]+(?<!-)";
    return (!isNumeric || labels.length == 4) && Arrays.stream(labels).allMatch(each -> each.matches(label));
  }
}
