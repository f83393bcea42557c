package io.quorate.client;

import static io.quorate.client.Retries.LOG;

import io.quorate.client.Counts.Outcome;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The requests that a server is handling, and their outcomes. Neither servlets nor the JDK's server reveal that a
 * caller has left until a write fails, so a thread looks for requests that hang.
 */
final class ServedRequests {
  private static final int SAMPLE_MS = 200;
  // Health checks and scrapes say nothing about real requests, and would dilute their error rate.
  private static final Pattern MONITOR = Pattern.compile(
      "quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/");
  // A script that waits for a starting instance to become healthy must not count as failed requests.
  private static final Pattern MONITOR_PATH =
      Pattern.compile("/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\\w*)?/?");
  private static final Pattern LONG_POLL = Pattern.compile(
      "(?i)/(long[-_]?)?poll(ing)?(/|\\?|$)|/watch(/|\\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling");

  private final Counts counts;
  private final HangLimit limit = new HangLimit();
  private final Set<Served> active = new HashSet<>();
  private Thread sampler;
  private boolean isSampling;
  private boolean isClosed;

  ServedRequests(Counts counts) {
    this.counts = counts;
  }

  /**
   * Starts tracking a request. Another thread calls {@code hasStarted} to learn whether the response has begun.
   * {@code mayStream} is true if the request can have a body that no header announces.
   */
  Served begin(
      String path, String query, UnaryOperator<String> headers, boolean mayStream, BooleanSupplier hasStarted) {
    UnaryOperator<String> header = name -> Objects.toString(headers.apply(name), "");
    boolean isMonitor = MONITOR.matcher(header.apply("User-Agent")).lookingAt() || MONITOR_PATH.matcher(path).matches();
    String upgrade = header.apply("Upgrade");
    // Java's client offers h2c with ordinary requests.
    boolean asksToWait = !(upgrade.isEmpty() || upgrade.equalsIgnoreCase("h2c"))
        || header.apply("Accept").contains("text/event-stream") || header.apply("Prefer").contains("wait=");
    // A handler that waits for a slow upload looks like one that hangs. Six digits are 100 kB.
    String length = header.apply("Content-Length");
    boolean isUpload =
        length.length() >= 6 || !header.apply("Transfer-Encoding").isEmpty() || (mayStream && length.isEmpty());
    int limitMs = Math.max(limit.ms(), isUpload ? HangLimit.INITIAL_MS : 0);
    var request = new Served(asksToWait || LONG_POLL.matcher(path + "?" + query).find(), limitMs, hasStarted);
    if (!isMonitor) {
      add(request);
    }
    return request;
  }

  /** Starts tracking a gRPC call. The caller of a unary call gets no response until the call is closed. */
  Served beginRpc(boolean isStream, boolean isMonitor) {
    var request = new Served(isStream, limit.ms(), () -> isStream);
    if (!isMonitor) {
      add(request);
    }
    return request;
  }

  /** Waits for all requests but long polls and event streams. */
  synchronized void awaitFinished(Deadline end) throws InterruptedException {
    while (!end.hasPassed() && !active.stream().allMatch(each -> each.isLongLived)) {
      wait(50);
    }
  }

  void close() throws InterruptedException {
    synchronized (this) {
      isClosed = true;
      notifyAll();
    }
    if (sampler != null) {
      Deadline.in(500).join(sampler);
    }
  }

  private synchronized void add(Served request) {
    active.add(request);
    if (!isSampling && !isClosed) {
      isSampling = true;
      sampler = sampler == null ? Retries.start("requests", this::runSampler) : sampler;
      notifyAll();
    }
  }

  private synchronized boolean remove(Served request) {
    return active.remove(request);
  }

  /** This holds the monitor, so that the server cannot recycle a response while it is being sampled. */
  private synchronized void runSampler() {
    try {
      while (!Deadline.in(SAMPLE_MS).await(this, () -> isClosed)) {
        active.forEach(Served::sample);
        isSampling = !active.isEmpty();
        Deadline.NEVER.await(this, () -> isSampling || isClosed);
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "the check for hung requests was interrupted");
    }
  }

  /** One request, which is counted at most once. */
  final class Served {
    private final Deadline arrived = Deadline.in(0);
    private final boolean isLongLived;
    private final int limitMs;
    private final BooleanSupplier hasStarted;
    /** The last time at which the caller was seen waiting for the response to start. */
    private Deadline waiting = arrived;
    private boolean isSampled = true;
    /** Whether a sample found no response at the disconnect threshold. A stream that starts promptly is not late. */
    private boolean wasSeenLate;
    private boolean isHung;

    private Served(boolean isLongLived, int limitMs, BooleanSupplier hasStarted) {
      this.isLongLived = isLongLived;
      this.limitMs = limitMs;
      this.hasStarted = hasStarted;
    }

    /** Counts the request. The failure is the handler's exception, or null. */
    void end(int status, Throwable failure) {
      if (!remove(this)) {
        return;
      }
      Outcome outcome = failure == null ? Outcome.of(status) : Outcome.FAILED;
      long ms = outcome == Outcome.SUCCEEDED && !isLongLived ? arrived.elapsedMs() : Counts.UNTIMED;
      if (ms != Counts.UNTIMED) {
        limit.learn(ms);
      }
      if (isHung) {
        return;
      }
      if (failure == null || !Failures.isDisconnect(failure)) {
        counts.addServed(outcome, ms);
      } else if (!Failures.isInUpload(failure)) {
        // If the first writes of a late response fail, the caller has given up waiting for it.
        boolean isLate = wasSeenLate || arrived.plus(HangLimit.MAX_DISCONNECT_MS).hasPassed();
        boolean hasTimedOut = isLate && !waiting.plus(2 * SAMPLE_MS).hasPassed() && !isLongLived;
        counts.addServed(hasTimedOut ? Outcome.HUNG : Outcome.of(status), Counts.UNTIMED);
      }
    }

    /** Ends a request whose caller has left without a response, in a server that reports this. */
    void abandon(boolean isAtDeadline) {
      if (remove(this) && !isHung && !isLongLived && (isAtDeadline || limit.noteDisconnect(arrived.elapsedMs()))) {
        counts.addServed(Outcome.HUNG, Counts.UNTIMED);
      }
    }

    private void sample() {
      isSampled = isSampled && !hasStarted.getAsBoolean();
      if (!isSampled) {
        return;
      }
      waiting = Deadline.in(0);
      wasSeenLate = arrived.plus(limit.disconnectMs()).hasPassed();
      if (arrived.plus(limitMs).hasPassed()) {
        isSampled = false;
        isHung = !isLongLived;
        if (isHung) {
          counts.addServed(Outcome.HUNG, Counts.UNTIMED);
        }
      }
    }
  }
}
