package io.quorate.client;

import io.quorate.client.Members.Target;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Connections that wait in the background until a slow member serves them. A request gives up early, so that it can fail
 * over. Alone, it would never reach the front of a long backlog.
 */
final class Spares {
  private static final int TIMEOUT_MS = 30_000;

  private final Members members;
  /** The targets at which a new connection has timed out. */
  private final Set<Target> slow = new HashSet<>();
  private final Map<Target, Connection> waiting = new HashMap<>();
  private final Map<Target, Connection> ready = new HashMap<>();

  Spares(Members members) {
    this.members = members;
  }

  synchronized void noteTimeout(Target target) {
    slow.add(target);
  }

  /** Returns a connection that the member has served, or null. In that case, it starts one if the member is slow. */
  synchronized Connection take(Target target) {
    Connection served = ready.remove(target);
    if (served == null && slow.contains(target) && !waiting.containsKey(target)) {
      var connection = new Connection(target);
      waiting.put(target, connection);
      var thread = new Thread(() -> open(connection), "quorate connect");
      thread.setDaemon(true);
      thread.start();
    }
    return served;
  }

  synchronized void forget(Target target) {
    slow.remove(target);
    Stream.of(waiting.remove(target), ready.remove(target)).filter(Objects::nonNull).forEach(Connection::close);
  }

  synchronized void clear() {
    Set.copyOf(slow).forEach(this::forget);
  }

  private void open(Connection connection) {
    Deadline end = Deadline.in(TIMEOUT_MS);
    try {
      // A new attempt gets through sooner than the kernel's later retransmissions.
      connection.open(members.tls(), Deadline.in(Channel.TIMEOUT_MS), end);
      // Any response shows that the member has accepted the connection.
      connection.probe(end);
    } catch (IOException | RuntimeException e) {
      connection.close();
    }
    synchronized (this) {
      if (waiting.remove(connection.target, connection) && connection.isOpen()) {
        ready.put(connection.target, connection);
      }
    }
  }
}
