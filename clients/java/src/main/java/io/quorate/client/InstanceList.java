package io.quorate.client;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The state of a service while the client follows it. */
final class InstanceList extends Subscription {
  private static final int FIRST_LIST_MS = 10_000;
  // How long the other members have to improve on a stale first list.
  private static final int FRESHER_MS = 1_000;
  // How long a pick waits for room in a full poll. The members report a removed service sooner.
  private static final int ROOM_MS = 3_000;
  private static final int EJECTION_MS = 10_000;
  // A longer time without a response than any poll takes.
  private static final int OUTAGE_MS = 12_000;
  // Leases that have expired in a partition return within this time after it.
  private static final int HEALING_MS = 15_000;

  /** The content of the cache file. */
  record Cached(String name, String tag, long asOfMs, List<Endpoint> instances, String cluster,
      List<String> endpoints) {
    Cached {
      Channel.require(!tag.isEmpty() && tag.length() <= 64 && asOfMs >= 0);
      instances = List.copyOf(instances);
    }
  }

  private static final class Target {
    final Instance instance;
    final double share;
    final boolean standby;
    double credit;

    Target(String service, Endpoint row) {
      instance = new Instance(service, row.id(), row.address(), row.port(), row.zone(), row.version(), row.weight(),
          row.metadata());
      share = row.share();
      standby = row.standby();
      // A random credit keeps consumers from all starting with the same instance.
      credit = Math.random() * share;
    }
  }

  final Service handle;
  /** The table's lock guards this. */
  Deadline usedAt = Deadline.in(0);
  /** False until there is room in the poll. */
  volatile boolean isPolled;
  private final Deadline roomBy = Deadline.in(ROOM_MS);
  /** When the service last had instances, or no member could tell. */
  private Deadline neededAt = Deadline.in(0);
  private final Map<String, Deadline> ejectedUntil = new HashMap<>();
  private List<Target> targets;
  private QuorateException error;
  private String tag;
  /** When picks stop waiting for the cluster, and use the cached list. */
  private final Deadline cacheAt = Deadline.in(Outage.CACHE_AFTER_MS);
  /** When picks settle for a stale list. Null until there is one. */
  private volatile Deadline staleAt;
  // Picks wait until one of these is set.
  private volatile boolean isSettled;
  private volatile boolean hasGivenUp;
  private List<Endpoint> rows;
  private boolean isUnsaved;
  private boolean hasBeenCurrent;
  /** When the list was last known to be current, in Unix time. */
  private long asOfMs;
  /** The last list that had instances. It replaces an empty one that arrives just after an outage. */
  private List<Target> vanished = List.of();
  private Deadline vanishedUntil = Deadline.in(0);
  private Deadline healingUntil = Deadline.in(0);
  private boolean isCutOff;

  InstanceList(Poller poller, String name, Path cacheFile, Service handle) {
    super(poller, name, cacheFile);
    this.handle = handle;
    cache.load(this::loadCache);
  }

  synchronized boolean hasInstances() {
    return (targets != null && !targets.isEmpty()) || !vanishedUntil.hasPassed();
  }

  /** Returns how long the service has been both empty and unused. An outage restarts the count. */
  synchronized long idleMs() {
    return isPolled && (hasInstances() || !canPick()) ? 0 : Math.min(usedAt.elapsedMs(), neededAt.elapsedMs());
  }

  /** Returns true if the service may give its place in the poll to another. */
  synchronized boolean isExpendable() {
    boolean isUnused = usedAt.elapsedMs() > FIRST_LIST_MS;
    // The permission for a service may have been removed before its instances.
    return hasInstances() ? isUnused && error != null : isUnused || canPick();
  }

  Instance pick() throws QuorateException {
    try {
      awaitFirstList();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!isPolled) {
      String limit = "a client follows at most " + Poller.MAX_SERVICES + " services that have instances";
      throw new QuorateException("cannot follow " + name + ": " + limit, 0, "INVALID_FIELD");
    }
    synchronized (this) {
      if (cache.isWaiting()) {
        settleForCache();
      }
      if (targets == null) {
        throw QuorateException.failureOf("discovery of " + name, error, poller.failure());
      }
      var all = targets.isEmpty() && !vanishedUntil.hasPassed() ? vanished : targets;
      if (all.isEmpty()) {
        throw new QuorateException("no usable instance of " + name, 0, "NO_INSTANCE");
      }
      ejectedUntil.values().removeIf(Deadline::hasPassed);
      var live = prefer(all, each -> !ejectedUntil.containsKey(each.instance.id()));
      var candidates = prefer(live, each -> !each.standby);
      // Smooth weighted round robin, as in nginx.
      candidates.forEach(each -> each.credit += each.share);
      Target chosen = Collections.max(candidates, Comparator.comparingDouble(each -> each.credit));
      chosen.credit -= candidates.stream().mapToDouble(each -> each.share).sum();
      return chosen.instance;
    }
  }

  synchronized void eject(Instance instance) {
    ejectedUntil.put(instance.id(), Deadline.in(EJECTION_MS));
  }

  private void awaitFirstList() throws InterruptedException {
    if (canPick()) {
      return;
    }
    Outage outage = poller.outage;
    var end = Deadline.in(FIRST_LIST_MS);
    if (!outage.await(() -> isPolled, roomBy)) {
      return;
    }
    BooleanSupplier hasResponse = () -> canPick() || staleAt != null;
    if (cache.isLoaded()) {
      // Members without a quorum still have lists, which may be fresher than the cache.
      if (!outage.await(() -> hasResponse.getAsBoolean() || (outage.isActive() && !poller.lacksQuorum()), cacheAt)) {
        outage.set(true);
      }
      if (staleAt == null) {
        settleForCache();
      }
    }
    outage.await(hasResponse, end);
    Deadline limit = staleAt;
    if (limit != null && !outage.await(this::canPick, limit)) {
      isSettled = true;
    }
  }

  private boolean canPick() {
    return isSettled || hasGivenUp;
  }

  private synchronized void settleForCache() {
    checkCache();
    if (cache.isLoaded()) {
      cache.logUse(poller.failure());
      isSettled = true;
    }
  }

  @Override
  synchronized void checkCache() {
    if (cache.discardIfForeign()) {
      targets = null;
      tag = null;
      asOfMs = 0;
      staleAt = null;
      isSettled = false;
    }
  }

  @Override
  boolean seeksFresher() {
    Deadline limit = staleAt;
    return !isSettled && limit != null && !limit.hasPassed();
  }

  @Override
  synchronized void onRoundFailed() {
    if (staleAt != null) {
      isSettled = true;
    }
  }

  private static List<Target> prefer(List<Target> all, Predicate<Target> matches) {
    return all.stream().anyMatch(matches) ? all.stream().filter(matches).toList() : all;
  }

  @Override
  synchronized Report report() {
    Long ageMs = targets == null ? null : Math.max(0, System.currentTimeMillis() - asOfMs);
    return new Report(name, tag, null, null, null, ageMs);
  }

  @Override
  synchronized void receive(Update update) {
    error = update.failure();
    tag = update.tag();
    cache.onSuperseded();
    if (error != null) {
      // The cache does not stand in for a service that the cluster withholds.
      targets = isSettled ? targets : null;
      return;
    }
    noteRecovery();
    if (targets != null && !targets.isEmpty()) {
      vanished = targets;
      vanishedUntil = healingUntil;
      neededAt = Deadline.in(0);
    }
    use(update.instances());
    isUnsaved = true;
  }

  @Override
  void onPolled(Long staleMs) {
    synchronized (this) {
      if (staleMs != null && tag != null) {
        onResponse(staleMs);
      }
      boolean wasCutOff = isCutOff;
      isCutOff = staleMs == null || staleMs > 0;
      neededAt = isCutOff || wasCutOff ? Deadline.in(0) : neededAt;
    }
    poller.outage.wake();
    cache.flush();
  }

  private void onResponse(long staleMs) {
    noteRecovery();
    asOfMs = Math.max(asOfMs, System.currentTimeMillis() - staleMs);
    if (staleMs == 0) {
      // Every start renews the file's origin, even if the list is unchanged.
      isUnsaved |= !hasBeenCurrent && error == null;
      cache.onSuperseded();
      isSettled = hasBeenCurrent = true;
    } else if (staleAt == null) {
      staleAt = Deadline.in(FRESHER_MS);
    }
    if (isUnsaved) {
      isUnsaved = false;
      cache.stage(writerOf(new Cached(name, tag, asOfMs, rows, poller.members.cluster, poller.members.names())));
    }
  }

  private void use(List<Endpoint> instances) {
    rows = instances;
    targets = instances.stream().map(each -> new Target(name, each)).toList();
  }

  private void noteRecovery() {
    if (isCutOff || (isSettled && System.currentTimeMillis() - asOfMs > OUTAGE_MS)) {
      healingUntil = Deadline.in(HEALING_MS);
    }
  }

  private void loadCache(Path file) throws IOException {
    Cached content = Channel.GSON.fromJson(Files.readString(file), Cached.class);
    Channel.require(content.endpoints() != null || name.equals(content.name()));
    cache.onLoaded(new Cache.Origin(content.name(), content.cluster(), content.endpoints(), content.asOfMs()));
    use(content.instances());
    tag = content.tag();
    asOfMs = Math.min(content.asOfMs(), System.currentTimeMillis());
  }

  private static Cache.Access writerOf(Cached content) {
    return file -> {
      Files.createDirectories(file.getParent());
      Cache.replace(file, Channel.GSON.toJson(content));
    };
  }

  @Override
  void giveUpWaiting() {
    hasGivenUp = true;
  }
}
