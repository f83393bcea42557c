package io.quorate.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Finds this host's address on the route to the cluster. Connecting a UDP socket sends no packet. */
final class Route {
  private Route() {}

  /**
   * Returns the local address for the first endpoint with a route, unless DNS or the routes do not tell in time.
   * Loopback comes last, because a member's own name often leads there on its host.
   */
  static Optional<String> addressFor(List<String> endpoints, Deadline end) throws InterruptedException {
    // IP addresses need no thread. Names are looked up at once, so that a slow one does not use up the others' time.
    var lookups = new ArrayList<FutureTask<Optional<String>>>();
    for (String endpoint : endpoints) {
      var lookup = new FutureTask<>(() -> sourceFor(addressesOf(endpoint)));
      lookups.add(lookup);
      if (endpoint.matches("(.*://)?([\\d.]+|\\[.*])(:\\d+)?/?")) {
        lookup.run();
      } else {
        Retries.start("lookup", lookup);
      }
    }
    Optional<String> loopback = Optional.empty();
    for (var lookup : lookups) {
      try {
        Optional<String> found = lookup.get(end.remainingMs(), TimeUnit.MILLISECONDS);
        if (found.isPresent() && !Hosts.isLoopback(found.get())) {
          return found;
        }
        loopback = loopback.or(() -> found);
      } catch (ExecutionException | TimeoutException e) {
        // Another endpoint may resolve.
      }
    }
    return loopback;
  }

  /** Returns the address of the default route, or else of the first interface, or else the host's name. */
  static String likelyHost() {
    // These are reserved for documentation, so only a default route leads to them.
    return sourceFor(Stream.of("192.0.2.1", "[2001:db8::1]").flatMap(Route::addressesOf))
        .or(() -> sourceFor(interfaceAddresses())).orElseGet(Route::hostName);
  }

  private static Stream<InetAddress> addressesOf(String endpoint) {
    try {
      String host = URI.create("//" + endpoint.replaceFirst(".*://", "")).getHost();
      return host == null ? Stream.empty() : Stream.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      return Stream.empty();
    }
  }

  /** Returns the local address for the first destination with a route, IPv4 before IPv6. */
  private static Optional<String> sourceFor(Stream<InetAddress> destinations) {
    for (var each : destinations.sorted(Comparator.comparing(ip -> !(ip instanceof Inet4Address))).toList()) {
      // For a wildcard, Java would look up the host's name.
      InetAddress destination = each.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : each;
      try (var probe = new DatagramSocket()) {
        probe.connect(new InetSocketAddress(destination, 9));
        if (!probe.getLocalAddress().isAnyLocalAddress()) {
          return Optional.of(format(probe.getLocalAddress()));
        }
      } catch (IOException | UncheckedIOException | UnsupportedOperationException e) {
        // Another destination may have a route.
      }
    }
    return Optional.empty();
  }

  private static Stream<InetAddress> interfaceAddresses() {
    try {
      return NetworkInterface.networkInterfaces().sorted(Comparator.comparingInt(NetworkInterface::getIndex))
          .flatMap(NetworkInterface::inetAddresses).filter(ip -> !ip.isLoopbackAddress() && !ip.isLinkLocalAddress());
    } catch (SocketException e) {
      return Stream.empty();
    }
  }

  /** Java has no way to get the name without looking it up, but the message of a failed lookup starts with it. */
  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return String.valueOf(e.getMessage()).split(":")[0];
    }
  }

  /** Shortens an IPv6 address as RFC 5952 says, so that the ID is the same as that of `quorate run`. */
  private static String format(InetAddress address) {
    String text = address.getHostAddress().replaceFirst("%.*", "");
    for (int zeros = 8; zeros >= 2 && !text.contains("::"); zeros--) {
      text = text.replaceFirst("(^|:)0(:0){" + (zeros - 1) + "}(:|$)", "::");
    }
    return text;
  }
}
