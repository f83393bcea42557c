package io.quorate.client;

import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The instances of a service that get traffic. The last list survives an outage of the cluster. */
public final class Service extends Subscription {
  private static final int FIRST_LIST_SECONDS = 10;
  private static final int EJECTION_MS = 10_000;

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

  private final CountDownLatch settled = new CountDownLatch(1);
  private final Map<String, Deadline> ejectedUntil = new HashMap<>();
  private List<Target> targets;
  private QuorateException error;
  private volatile String tag;

  Service(Poller poller, String name) {
    super(poller, name);
  }

  /** Returns the instance for one request, or throws if there is none. Waits up to 10 s for the first list. */
  public Instance pick() throws QuorateException {
    try {
      settled.await(FIRST_LIST_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (this) {
      if (targets == null) {
        throw QuorateException.failureOf("discovery of " + name, error, poller.retries.error);
      }
      if (targets.isEmpty()) {
        throw new QuorateException("no usable instance of " + name, 0, "NO_INSTANCE");
      }
      ejectedUntil.values().removeIf(Deadline::hasPassed);
      var live = prefer(targets, each -> !ejectedUntil.containsKey(each.instance.id()));
      var candidates = prefer(live, each -> !each.standby);
      // Smooth weighted round robin, as in nginx.
      candidates.forEach(each -> each.credit += each.share);
      Target chosen = Collections.max(candidates, Comparator.comparingDouble(each -> each.credit));
      chosen.credit -= candidates.stream().mapToDouble(each -> each.share).sum();
      return chosen.instance;
    }
  }

  /**
   * Picks an instance, sends one request to it, and counts that for canary analysis. An exception is an error, as is an
   * {@link HttpResponse} with a status of 500 or more. An instance that refuses the connection is ejected.
   */
  public <T> T call(Call<T> call) throws IOException, InterruptedException {
    Instance instance = pick();
    try {
      T result = call.send(instance);
      poller.count(1, result instanceof HttpResponse<?> response && response.statusCode() >= 500 ? 1 : 0);
      return result;
    } catch (IOException | RuntimeException e) {
      poller.count(1, 1);
      var causes = Stream.<Throwable>iterate(e, each -> each != null, Throwable::getCause).limit(10);
      if (causes.anyMatch(ConnectException.class::isInstance)) {
        eject(instance);
      }
      throw e;
    }
  }

  /** Reports that an instance did not respond. It is not picked for 10 s, unless all others are ejected too. */
  public synchronized void eject(Instance instance) {
    ejectedUntil.put(instance.id(), Deadline.in(EJECTION_MS));
  }

  private static List<Target> prefer(List<Target> all, Predicate<Target> matches) {
    return all.stream().anyMatch(matches) ? all.stream().filter(matches).toList() : all;
  }

  @Override
  Report report() {
    return new Report(name, tag, null, null, null);
  }

  @Override
  synchronized void receive(Update update) {
    error = update.failure();
    if (error == null) {
      targets = update.instances().stream().map(each -> new Target(name, each)).toList();
    }
    tag = update.tag();
    settled.countDown();
  }

  @Override
  void giveUpWaiting() {
    settled.countDown();
  }
}
