package io.quorate.client;

import io.quorate.client.Counts.Outcome;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;

/** The instances of a service that get traffic. The last list survives an outage of the cluster. */
public final class Service {
  /** One request to an instance. */
  @FunctionalInterface
  public interface Call<T> {
    /** Sends the request, and returns its result. */
    T send(Instance instance) throws IOException, InterruptedException;
  }

  private final Poller poller;
  private final ServiceTable table;
  private final String name;

  Service(Poller poller, ServiceTable table, String name) {
    this.poller = poller;
    this.table = table;
    this.name = name;
  }

  /** Returns the instance for one request, or throws if there is none. Waits up to 10 s for the first list. */
  public Instance pick() throws QuorateException {
    InstanceList list = table.use(name);
    if (list == null) {
      throw new QuorateException("discovery of " + name + " failed: the client is closed", 0, "CANCELLED");
    }
    return list.pick();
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
  public void eject(Instance instance) {
    InstanceList list = table.find(name);
    if (list != null) {
      list.eject(instance);
    }
  }
}
