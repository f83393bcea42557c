package io.quorate.client;

import static io.quorate.client.Retries.LOG;

import io.quorate.client.Channel.Request;
import io.quorate.client.Channel.Timeouts;
import io.quorate.client.Members.Target;
import io.quorate.client.Subscription.Report;
import io.quorate.client.Subscription.Update;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/** One long poll, which carries all subscriptions and reports of this process. */
final class Poller {
  // Short enough to leave an unresponsive member before a drain or canary analysis stops waiting for it.
  private static final int POLL_MS = 10_000;
  // Limits the request rate if a server never holds a poll.
  private static final int PAUSE_MS = 50;
  // How long the next poll waits for documents to be applied, so that it can confirm them.
  private static final int APPLY_MS = 500;
  // While the program waits, one dead host must not use up the time that all members have.
  private static final Timeouts WHILE_CACHE_WAITS = new Timeouts(1_000, Channel.TIMEOUT_MS);
  private static final Timeouts WHILE_SEEKING_FRESHER = new Timeouts(500, 500);
  private static final int MAX_DOCUMENTS = 256;
  static final int MAX_SERVICES = 1_000;

  private record Updates(List<Update> documents, List<Update> services, long staleMs) {
    Updates {
      Channel.require(staleMs >= 0 && staleMs < 1L << 53);
      Channel.require(documents.stream().allMatch(each -> each.error() != null || each.value() != null));
      Channel.require(services.stream().allMatch(each -> each.error() != null || each.instances() != null));
    }
  }

  private record Woken(boolean known) {}

  /** Work between polls. */
  interface Tidier {
    /** The channel is null if no member is current. Returns true if there is more to do. */
    boolean tidy(Channel channel) throws InterruptedException;
  }

  volatile Tidier tidier;
  /** Carries all other requests. */
  final Channel control;
  final Members members;
  final Counts counts = new Counts();
  final Outage outage = new Outage();
  private final Retries retries = new Retries("the poll for documents and services");
  private final Channel polls;
  private final String path;
  private final Map<String, String> identity;
  private final List<Subscription> documents = new CopyOnWriteArrayList<>();
  private final List<Subscription> services = new CopyOnWriteArrayList<>();
  /** It lasts until a member sends a current response, or all have been tried. */
  private volatile Round round;
  private volatile boolean lastRoundLackedQuorum;
  private List<Thread> threads = List.of();
  /** True while there is something that no poll has carried yet. */
  private boolean isDirty;
  private boolean isHeld;
  private boolean mustWake;
  private boolean isLeaving;
  private boolean isStopped;
  /** The services of the last poll. */
  private List<Subscription> polled = List.of();
  /** True if a service has been added since the last poll. */
  private boolean hasNewService;
  private boolean isTidying;
  private Exit exit;
  private Exit reportedExit;

  Poller(Members members, String consumer, String zone) {
    this.members = members;
    round = new Round(members);
    polls = new Channel(members, this::onPollFailover);
    control = new Channel(members, this::onFailover);
    path = "processes/" + ProcessHandle.current().pid() + "-"
        + Long.toHexString(ThreadLocalRandom.current().nextLong());
    identity = Map.of("consumer", consumer, "zone", zone);
  }

  synchronized void add(Subscription subscription) {
    boolean isService = subscription instanceof InstanceList;
    if (isLeaving) {
      throw new IllegalStateException("the client is closed");
    }
    if (isService ? services.size() >= MAX_SERVICES : documents.size() >= MAX_DOCUMENTS) {
      throw new IllegalStateException(
          "a client follows at most " + MAX_DOCUMENTS + " documents and " + MAX_SERVICES + " services");
    }
    (isService ? services : documents).add(subscription);
    hasNewService |= isService;
    if (threads.isEmpty()) {
      threads = List.of(Retries.start("poll", this::runPolls), Retries.start("wake", this::runWakes));
    }
    reportSoon();
  }

  void remove(Document<?> document) {
    documents.remove(document);
    reportSoon();
  }

  synchronized void removeServices(Collection<InstanceList> removed) {
    services.removeAll(removed);
    reportSoon();
  }

  synchronized boolean isLeaving() {
    return isLeaving;
  }

  boolean lacksQuorum() {
    return round.lacksQuorum || lastRoundLackedQuorum;
  }

  /** Returns why there is no current response. */
  QuorateException failure() {
    QuorateException last = retries.error;
    return last == null || round.lacksQuorum ? round.failure() : last;
  }

  /** Writes what the program has seen, even if a listener is still running. */
  void flushCaches() {
    subscriptions().forEach(each -> each.cache.flush());
  }

  /** Reports that the process is ending. It goes on polling, and its silence later is no crash. */
  synchronized void announce(Exit next) {
    if (next.overrides(exit)) {
      exit = next;
      reportSoon();
    }
  }

  synchronized void awaitAnnounced(Deadline end) throws InterruptedException {
    end.await(this, () -> threads.isEmpty() || isStopped || exit == reportedExit);
  }

  synchronized void reportSoon() {
    mustWake |= isHeld && !isDirty;
    isDirty = true;
    notifyAll();
  }

  /** Sends the last poll if that is possible before the deadline, and ends all threads and connections. */
  void close(Deadline end) throws InterruptedException {
    try {
      synchronized (this) {
        isLeaving = true;
        reportSoon();
        end.await(this, () -> threads.isEmpty() || isStopped);
      }
    } finally {
      stop();
      polls.close();
      control.close();
      giveUpWaiting();
    }
    for (Thread thread : threads) {
      Deadline.in(500).join(thread);
    }
  }

  private synchronized void stop() {
    isStopped = true;
    notifyAll();
  }

  private Stream<Subscription> subscriptions() {
    return Stream.concat(documents.stream(), services.stream());
  }

  private void giveUpWaiting() {
    subscriptions().forEach(Subscription::giveUpWaiting);
    outage.wake();
  }

  private void runPolls() {
    try {
      for (long pauseMs = 0; ; ) {
        try {
          var request = nextPoll(pauseMs);
          if (request == null) {
            return;
          }
          pauseMs = poll(request);
        } catch (RuntimeException | VirtualMachineError e) {
          pauseMs = retries.failedUnexpectedly(e);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "the poll for documents and services was interrupted");
    }
  }

  /** Returns null once the poller has stopped. */
  private synchronized Request<Updates> nextPoll(long pauseMs) throws InterruptedException {
    Deadline.in(pauseMs).await(this, () -> isDirty || isStopped);
    if (isStopped) {
      return null;
    }
    isDirty = mustWake = polls.isInterrupted = false;
    List<Report> documentReports = reportsOf(documents);
    polled = List.copyOf(services);
    List<Report> serviceReports = reportsOf(polled);
    // A request that is not held finds a responsive member sooner.
    isHeld = !isLeaving && exit == reportedExit && retries.error == null
        && !hasNewService && !isTidying && !round.lacksQuorum && timeouts() == Timeouts.DEFAULT
        && Stream.concat(documentReports.stream(), serviceReports.stream()).allMatch(each -> each.tag() != null);
    if (hasNewService && round.lacksQuorum) {
      // A member that was stale may still have the freshest list of the new service.
      startRound(true);
    }
    hasNewService = false;
    int waitMs = isHeld ? POLL_MS : 0;
    var body = new HashMap<String, Object>(identity);
    body.putAll(
        Map.of("documents", documentReports, "services", serviceReports, "leaving", isLeaving, "waitMs", waitMs));
    body.put("exit", exit);
    // An exit must reach a member that has a quorum. For a new document, a member without one says so at once.
    boolean allowsStale = !services.isEmpty() || documentReports.stream().anyMatch(each -> each.tag() == null);
    body.put("allowStale", exit == null && allowsStale ? true : null);
    body.putAll(counts.take());
    var unheld = new HashMap<>(body);
    unheld.put("waitMs", 0);
    return new Request<>("POST", path + "/poll", body, waitMs, Updates.class, unheld);
  }

  /** Returns the milliseconds to wait before the next poll. */
  private long poll(Request<Updates> request) throws InterruptedException {
    Updates updates;
    try {
      updates = polls.send(request, Deadline.NEVER, round, timeouts());
    } catch (QuorateException e) {
      onPolled(request, e.status() != 0);
      if (e.reason().equals("CANCELLED")) {
        return 0;
      }
      if (e.status() != 0 || members.cluster != null) {
        subscriptions().forEach(Subscription::checkCache);
      }
      polled.forEach(each -> each.onPolled(null));
      isTidying = tidier.tidy(null);
      return failRound(e);
    }
    onPolled(request, true);
    subscriptions().forEach(Subscription::checkCache);
    if (updates.staleMs() > 0) {
      // Another member may be fresher, and this one serves no documents.
      round.lacksQuorum = true;
      round.failed(polls.lastTarget(), "no quorum", request.waitMs());
      round.stale.add(polls.lastTarget().uri());
    } else {
      startRound(false);
      retries.succeeded();
      outage.set(false);
    }
    deliver(updates.services(), polled);
    polled.forEach(each -> each.onPolled(updates.staleMs()));
    deliver(updates.documents(), documents);
    isTidying = !isLeaving() && tidier.tidy(updates.staleMs() > 0 ? null : polls);
    return updates.staleMs() > 0 ? pauseAfterStale() : PAUSE_MS;
  }

  private Timeouts timeouts() {
    if (services.stream().anyMatch(Subscription::seeksFresher)) {
      return WHILE_SEEKING_FRESHER;
    }
    boolean isWaiting = !outage.isActive() && subscriptions().anyMatch(each -> each.cache.isWaiting());
    return isWaiting ? WHILE_CACHE_WAITS : Timeouts.DEFAULT;
  }

  private long pauseAfterStale() {
    if (round.next() == null) {
      return failRound(round.failure());
    }
    boolean isStarting = services.stream().anyMatch(Subscription::seeksFresher)
        || (!outage.isActive() && documents.stream().anyMatch(each -> each.report().tag() == null));
    return isStarting ? 0 : retries.failed(round.failure());
  }

  /** Returns the milliseconds to wait before the next round. */
  private long failRound(QuorateException error) {
    final long pauseMs = retries.failed(error);
    startRound(round.lacksQuorum);
    if (error.status() == 0) {
      services.forEach(Subscription::onRoundFailed);
      outage.set(true);
    } else {
      giveUpWaiting();
    }
    return pauseMs;
  }

  private void startRound(boolean lackedQuorum) {
    lastRoundLackedQuorum = lackedQuorum;
    round = new Round(members);
  }

  private synchronized void onPolled(Request<Updates> request, boolean wasReceived) {
    isHeld = false;
    if (wasReceived) {
      reportedExit = (Exit) request.body().get("exit");
      isStopped |= request.body().get("leaving").equals(true);
      notifyAll();
    }
  }

  private static void deliver(List<Update> updates, List<Subscription> subscriptions) throws InterruptedException {
    var end = Deadline.in(APPLY_MS);
    for (Update update : updates) {
      if (update.error() != null && update.error().status() != 404) {
        LOG.log(Level.WARNING, "cannot follow " + update.name() + ": " + update.failure().getMessage());
      }
      for (Subscription each : subscriptions) {
        if (each.name.equals(update.name())) {
          each.receive(update);
          each.awaitApplied(end);
        }
      }
    }
  }

  /** A document that is watched twice has one report: the least advanced. */
  private static List<Report> reportsOf(List<Subscription> subscriptions) {
    var byName = new LinkedHashMap<String, Report>();
    for (Subscription each : subscriptions) {
      byName.merge(each.name, each.report(), (one, other) -> {
        if (!Objects.equals(one.tag(), other.tag())) {
          return new Report(each.name, null, null, null, null, null);
        }
        return one.pending() != null || one.rejected() != null ? one : other;
      });
    }
    return List.copyOf(byName.values());
  }

  /** Asks the member to end a held poll. Closing the connection would do too, but costs a TLS handshake. */
  private void runWakes() {
    var request = new Request<>("POST", path + "/wake", Map.of(), 0, Woken.class);
    try {
      while (awaitWake()) {
        try {
          interruptUnless(control.send(request, Deadline.NEVER).known());
        } catch (QuorateException e) {
          interruptUnless(false);
        }
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, "the poll for documents and services was interrupted");
    }
  }

  private synchronized boolean awaitWake() throws InterruptedException {
    Deadline.NEVER.await(this, () -> mustWake || isStopped);
    mustWake = false;
    return !isStopped;
  }

  private synchronized void interruptUnless(boolean isWoken) {
    if (!isWoken && isHeld && isDirty) {
      polls.interrupt();
    }
  }

  private synchronized void onFailover(Target failed) {
    if (isHeld && polls.isUsing(failed)) {
      polls.interrupt();
    }
  }

  /** A pick may be waiting for a service that the poll lacks, and cannot outlast the timeouts of all members. */
  private synchronized void onPollFailover(Target failed) {
    if (hasNewService) {
      polls.interrupt();
    }
  }
}
