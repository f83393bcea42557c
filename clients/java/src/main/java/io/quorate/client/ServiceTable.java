package io.quorate.client;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/** Decides which services the poll carries. */
final class ServiceTable {
  // How long a service must be empty and unused before it is dropped.
  private static final long IDLE_MS = 600_000;

  private final Poller poller;
  private final long idleMs;
  /** Null without a cache directory. */
  private final CacheDirectory directory;
  private final Map<String, InstanceList> lists = new HashMap<>();
  /** The lists for which the poll has no room yet, oldest first. */
  private final Deque<InstanceList> waiting = new ArrayDeque<>();

  ServiceTable(Poller poller, Map<String, String> settings) {
    this.poller = poller;
    // Tests shorten the time with a variable.
    String shortened = settings.getOrDefault("QUORATE_TEST_IDLE_MS", "");
    idleMs = shortened.matches("[1-9]\\d{0,9}") ? Long.parseLong(shortened) : IDLE_MS;
    String path = settings.get("QUORATE_CACHE_DIR");
    directory = path == null ? null
        : new CacheDirectory(Path.of(path), poller.members, idleMs, name -> find(name) != null);
  }

  /** Returns the state of a service, and starts to follow it if necessary. Returns null if it is too late for that. */
  synchronized InstanceList use(String name) {
    InstanceList list = lists.get(name);
    if (list == null) {
      Path file = directory == null ? null : directory.fileOf(name);
      list = new InstanceList(poller, name, file, new Service(poller, this, name));
      if (poller.isLeaving()) {
        return null;
      }
      lists.put(name, list);
      waiting.add(list);
      admit();
    }
    list.usedAt = Deadline.in(0);
    return list;
  }

  /** Returns null if the service is not followed. */
  synchronized InstanceList find(String name) {
    return lists.get(name);
  }

  /** See {@link Poller.Tidier}. */
  boolean tidy(Channel channel) throws InterruptedException {
    synchronized (this) {
      if (channel != null) {
        drop(lists.values().stream().filter(each -> each.idleMs() >= idleMs).toList());
      }
      admit();
    }
    return directory != null && directory.sweep(channel);
  }

  /** Adds waiting lists to the poll. If it is full, they replace the empty ones that were used least recently. */
  private void admit() {
    int room = Poller.MAX_SERVICES - (lists.size() - waiting.size());
    if (waiting.size() > room) {
      room += evict(waiting.size() - room, false);
    }
    if (waiting.size() > room) {
      room += evict(waiting.size() - room, true);
    }
    // The lock keeps the client from closing between the check and the addition.
    synchronized (poller) {
      for (; room > 0 && !waiting.isEmpty() && !poller.isLeaving(); room--) {
        // A pick is most likely to be waiting for the newest.
        InstanceList newest = waiting.removeLast();
        poller.add(newest);
        newest.isPolled = true;
      }
    }
    poller.outage.wake();
  }

  private int evict(int count, boolean withInstances) {
    List<InstanceList> evicted = lists.values().stream()
        .filter(each -> each.isPolled && each.isExpendable() && each.hasInstances() == withInstances)
        .sorted(Comparator.comparingLong(each -> each.usedAt.atMs())).limit(count).toList();
    drop(evicted);
    return evicted.size();
  }

  private void drop(List<InstanceList> dropped) {
    if (!dropped.isEmpty()) {
      var removed = new HashSet<>(dropped);
      dropped.forEach(each -> lists.remove(each.name));
      waiting.removeAll(removed);
      poller.removeServices(removed);
    }
  }
}
