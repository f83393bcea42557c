package io.quorate.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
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
