package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Counts.Outcome;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** The instances of a service that get traffic. The last list survives an outage of the cluster. */
public final class Service extends Subscription {
  private static final int FIRST_LIST_MS = 10_000;
  // How long the other members have to improve on a stale first list.
  private static final int FRESHER_MS = 1_000;
  private static final int EJECTION_MS = 10_000;
  // A longer time without a response than any poll takes.
  private static final int OUTAGE_MS = 12_000;
  // Leases that have expired in a partition return within this time after it.
  private static final int HEALING_MS = 15_000;

  /** The content of the cache file. */
  private record Cached(String name, String tag, long asOfMs, List<Endpoint> instances, String cluster,
      List<String> endpoints) {
    Cached {
      Channel.require(!tag.isEmpty() && tag.length() <= 64 && asOfMs >= 0);
      instances = List.copyOf(instances);
    }
  }

  /** One request to an instance. */
  @FunctionalInterface
  public interface Call<T> {
    /** Sends the request, and returns its result. */
    T send(Instance instance) throws IOException, InterruptedException;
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

  Service(Poller poller, String name, Path cacheDir) {
    super(poller, name, cacheDir == null ? null : cacheDir.resolve(URLEncoder.encode(name, UTF_8) + ".json"));
    cache.load(this::loadCache);
  }

  /** Returns the instance for one request, or throws if there is none. Waits up to 10 s for the first list. */
  public Instance pick() throws QuorateException {
    try {
      awaitFirstList();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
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

  /**
   * Picks an instance, sends one request to it, and counts that for canary analysis. An {@link HttpResponse} counts by
   * its status, a timeout as hung, and another exception as failed.
   * An instance that cannot be connected to is ejected.
   */
  public <T> T call(Call<T> call) throws IOException, InterruptedException {
    Instance instance = pick();
    long startNanos = System.nanoTime();
    try {
      T result = call.send(instance);
      var outcome = result instanceof HttpResponse<?> response ? Outcome.of(response.statusCode()) : Outcome.SUCCEEDED;
      poller.counts.addCall(outcome, (System.nanoTime() - startNanos) / 1_000_000);
      return result;
    } catch (IOException | RuntimeException e) {
      if (!Failures.isCancellation(e)) {
        poller.counts.addCall(Failures.outcomeOf(e), Counts.UNTIMED);
      }
      if (Failures.isConnectFailure(e, Duration.ofNanos(System.nanoTime() - startNanos))) {
        eject(instance);
      }
      throw e;
    }
  }

  /** Reports that an instance did not respond. It is not picked for 10 s, unless all others are ejected too. */
  public synchronized void eject(Instance instance) {
    ejectedUntil.put(instance.id(), Deadline.in(EJECTION_MS));
  }

  private void awaitFirstList() throws InterruptedException {
    if (canPick()) {
      return;
    }
    Outage outage = poller.outage;
    var end = Deadline.in(FIRST_LIST_MS);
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
      isCutOff = staleMs == null || staleMs > 0;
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
