package io.quorate.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;

/** The members of the cluster, the one in use, and the credentials for them. */
final class Members {
  /** One address of an endpoint. The address is null if the name does not resolve. */
  record Target(URI uri, InetAddress address) {
    boolean isSecure() {
      return uri.getScheme().equals("https");
    }

    /** Returns true if requests may cross a network in plain text. */
    boolean isExposed() {
      return !isSecure() && !Hosts.isLoopback(uri.getHost()) && !Hosts.isWildcard(uri.getHost());
    }

    int port() {
      return uri.getPort() >= 0 ? uri.getPort() : isSecure() ? 443 : 80;
    }

    // Java 17 keeps the class loader of the last record whose generated equals() it has linked.
    @Override
    public boolean equals(Object other) {
      return other instanceof Target target && uri.equals(target.uri) && Objects.equals(address, target.address);
    }

    @Override
    public int hashCode() {
      return Objects.hash(uri, address);
    }
  }

  /** The endpoints that have responded, and have not timed out since. */
  final Set<URI> responsive = ConcurrentHashMap.newKeySet();
  private final List<URI> endpoints;
  private final String tokenFile;
  private final int salt = ThreadLocalRandom.current().nextInt() | 1;
  /** The addresses of the current endpoint that have not failed yet. */
  private final Deque<Target> targets = new ArrayDeque<>();
  private int index;
  /** The endpoint that {@link #moveTo} has left, or null after a later failover. */
  private volatile URI bypassed;
  private final TlsFiles tlsFiles;
  private final SSLSocketFactory tls;
  /** True once an endpoint is known to lead to this host's loopback interface. */
  volatile boolean isLocal;
  volatile boolean hasCheckedLoopback;
  volatile String token;
  /** The cluster's identity, or null until a member has sent it. */
  volatile String cluster;

  Members(Map<String, String> settings, SSLContext context) throws IOException {
    String list = settings.getOrDefault("QUORATE_ENDPOINTS", "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103");
    boolean isSecure = context != null || settings.get("QUORATE_CACERT") != null || list.matches("(?is).*https://.*");
    endpoints = Stream.of(list.strip().split("[,\\s]+"))
        .map(each -> parseEndpoint(each.contains("://") ? each : (isSecure ? "https://" : "http://") + each)).toList();
    isLocal = endpoints.stream().map(URI::getHost).anyMatch(host -> Hosts.isLoopback(host) || Hosts.isWildcard(host));
    index = ThreadLocalRandom.current().nextInt(endpoints.size());
    tokenFile = settings.get("QUORATE_TOKEN_FILE");
    token = settings.get("QUORATE_TOKEN");
    if (token != null && tokenFile != null) {
      throw new IllegalArgumentException("specify a token or a token file, not both");
    }
    readToken();
    tls = context == null ? null : context.getSocketFactory();
    tlsFiles = isSecure && context == null ? new TlsFiles(settings) : null;
  }

  int size() {
    return endpoints.size();
  }

  /** Returns the endpoints as cache files name them. */
  List<String> names() {
    return endpoints.stream()
        .map(uri -> uri.getHost().toLowerCase(Locale.ROOT) + ":" + new Target(uri, null).port()).toList();
  }

  synchronized boolean hasMoreAddresses() {
    return targets.size() > 1;
  }

  synchronized Target current() {
    if (targets.isEmpty()) {
      URI uri = endpoints.get(index);
      try {
        // The order is random, but the same every time, so that a request tries all addresses before it repeats one.
        Stream.of(InetAddress.getAllByName(uri.getHost())).distinct()
            .sorted(Comparator.comparingInt(each -> each.hashCode() * salt))
            .forEach(each -> targets.add(new Target(uri, each)));
        isLocal |= targets.stream().map(Target::address)
            .anyMatch(each -> each.isLoopbackAddress() || each.isAnyLocalAddress());
      } catch (UnknownHostException e) {
        targets.add(new Target(uri, null));
      }
    }
    return targets.getFirst();
  }

  /** Moves on to the next address or endpoint, unless another thread already has. */
  synchronized void skip(Target failed) {
    if (failed.equals(targets.peekFirst())) {
      targets.removeFirst();
      if (targets.isEmpty()) {
        index = (index + 1) % endpoints.size();
        bypassed = null;
      }
    }
  }

  /** Makes an endpoint the current one, and returns its first address. */
  synchronized Target moveTo(URI endpoint) {
    bypassed = endpoints.get(index);
    index = endpoints.indexOf(endpoint);
    targets.clear();
    return current();
  }

  /** Returns to an endpoint that another request has bypassed only because it had not responded yet. */
  void noteResponse(URI endpoint) {
    // Most responses avoid the lock, which a DNS lookup can hold for long.
    if (responsive.add(endpoint) && endpoint.equals(bypassed)) {
      synchronized (this) {
        index = endpoints.indexOf(endpoint);
        targets.clear();
      }
    }
  }

  /** Returns the factory for a new connection. */
  SSLSocketFactory tls() {
    return tlsFiles == null ? tls : tlsFiles.reread();
  }

  /** Keeps the current token if the file is unusable, as it may be during a rotation. Returns the problem. */
  String rereadToken() {
    try {
      readToken();
      return "";
    } catch (IOException e) {
      return " (cannot reread the token file: " + e + ")";
    }
  }

  /** Validates the token, which becomes a header. */
  private void readToken() throws IOException {
    String text = tokenFile == null ? token : Files.readString(Path.of(tokenFile)).strip();
    if (text != null && !text.matches("[!-~]+")) {
      throw new IOException("a token must be one word of printable ASCII");
    }
    token = text;
  }

  private static URI parseEndpoint(String url) {
    if (!url.matches("(?i)https?://[^/@?#]+/?") || URI.create(url).getHost() == null) {
      throw new IllegalArgumentException("an endpoint must be host:port, http://host:port or https://host:port");
    }
    String[] parts = url.replaceFirst("/$", "").split(":", 2);
    return URI.create(parts[0].toLowerCase(Locale.ROOT) + ":" + parts[1]);
  }
}
