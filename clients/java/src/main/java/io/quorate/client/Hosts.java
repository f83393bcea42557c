package io.quorate.client;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Optional;

/** Recognizes the addresses that lead to the caller's own host. It never looks up a name. */
final class Hosts {
  private static final String BYTE = "(25[0-5]|(2[0-4]|1\\d|[1-9])?\\d)";

  private Hosts() {}

  static boolean isWildcard(String host) {
    return ipOf(host).filter(InetAddress::isAnyLocalAddress).isPresent();
  }

  /** Returns true for a loopback address, and for localhost and the names below it. */
  static boolean isLoopback(String host) {
    return host.matches("(?i)(.*\\.)?localhost\\.?") || ipOf(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  private static Optional<InetAddress> ipOf(String host) {
    String bare = host.replaceAll("^\\[|]$|\\.$", "");
    boolean isIpv6 = bare.contains(":");
    if (!isIpv6 && !bare.matches(BYTE + "(\\." + BYTE + "){3}")) {
      return Optional.empty();
    }
    try {
      // In brackets, anything but an IPv6 address is an error instead of a name.
      return Optional.of(InetAddress.getByName(isIpv6 ? "[" + bare + "]" : bare));
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }
}
