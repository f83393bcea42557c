package io.quorate.client;

import static io.quorate.client.Retries.LOG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Channel.Request;
import java.lang.System.Logger.Level;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Keeps an instance registered, and registers it again if it is lost. */
final class Registration {
  private static final int HEARTBEAT_MS = 3_000; // The cluster's default TTL is 10 s.
  // With the same request ID, a retry gets the same lease, but also the same error, such as that of a full quota. After
  // one TTL, that lease would have expired anyway.
  private static final int REQUEST_ID_MS = 10_000;
  // How long a drain waits for consumers to confirm it, in total and in one request.
  private static final int DRAIN_MS = 20_000;
  private static final int DRAIN_REQUEST_MS = 2_000;
  private static final int MAX_DRAIN_MS = 600_000;
  // How long a shutdown retries while no member serves it. This covers an election, or two unresponsive members.
  private static final int FAILOVER_MS = 7_000;

  private record Granted(String lease) {
    Granted {
      Channel.require(!lease.isEmpty());
    }
  }

  private record Drain(boolean done, List<String> missing, long remainingMs) {
    Drain {
      Channel.require(missing != null && remainingMs >= 0 && remainingMs <= MAX_DRAIN_MS);
    }
  }

  private final String name;
  private final Channel channel;
  private final Instance instance;
  private final String path;
  private final Retries retries;
  private final Outage outage;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread;
  private String address;
  private String requestId;
  private Deadline requestIdEnd;
  private volatile String lease;
  private volatile boolean hasTried;
  private Deadline giveUpAt;

  Registration(Channel channel, Instance instance, Outage outage) throws QuorateException {
    this.outage = outage;
    this.channel = channel;
    this.instance = instance;
    name = "registration of " + instance.service() + "/" + instance.id();
    path = "services/" + encode(Subscription.checkName(instance.service())).replace("%2F", "/") + "/instances/"
        + encode(instance.id());
    retries = new Retries(name);
    address = instance.address();
    if (instance.weight() == 0) {
      String problem = "the weight must be 1 to 10000; to stop an instance's traffic, drain it";
      throw QuorateException.failureOf(name, new QuorateException(problem, 0, "INVALID_FIELD"));
    }
    if (!instance.hasValidAddress()) {
      LOG.log(Level.WARNING, name + ": the address \"" + instance.address() + "\" is not a host name or an IP address, "
          + "so consumers may fail to connect; register only the host, without a scheme, port or path");
    }
    thread = Retries.start("registration", this::run);
  }

  /** Throws if the cluster rejects the instance. */
  void awaitResult() throws QuorateException, InterruptedException {
    outage.await(() -> hasTried || outage.isActive(), Deadline.in(Channel.TIMEOUT_MS));
    QuorateException error = retries.error;
    if (lease == null && error != null && error.status() != 0) {
      stopped.countDown();
      throw QuorateException.failureOf(name, error);
    }
  }

  /** Drains and deregisters the instance by the deadline. Returns false if the cluster did not respond. */
  boolean end(Deadline end, boolean hasCrashed) throws InterruptedException {
    stopped.countDown();
    giveUpAt = Deadline.in(FAILOVER_MS);
    // A registration in flight must not succeed after the deregistration.
    boolean isIdle = end.orEarlier(giveUpAt).join(thread);
    try {
      if (lease != null) {
        drain(end);
        if (hasCrashed) {
          // To canary analysis, the end of a drained instance is planned.
          persist(write("PUT", "/status", Map.of("status", "DOWN")), end);
        }
        persist(write("DELETE", "", Map.of()), end);
      }
      return isIdle;
    } catch (QuorateException e) {
      // These statuses mean that the registration has ended already.
      LOG.log(e.status() == 404 || e.status() == 412 ? Level.DEBUG : Level.WARNING, name + " will expire: " + e);
      return e.status() != 0;
    }
  }

  /** Runs after a request, which has resolved the name of an endpoint. */
  private void checkLoopback() {
    Members members = channel.members;
    if (!members.hasCheckedLoopback && !members.isLocal && Hosts.isLoopback(instance.address())) {
      LOG.log(Level.WARNING, name + ": the address \"" + address + "\" is on loopback but the cluster is not, so "
          + "consumers on other hosts would connect to themselves; register an address that they can reach, for "
          + "example with QUORATE_ADDRESS");
    }
    members.hasCheckedLoopback = true;
  }

  private String ownAddress() throws QuorateException, InterruptedException {
    List<String> endpoints = channel.members.names();
    return Route.addressFor(endpoints, Deadline.NEVER).orElseThrow(() -> QuorateException.unreachable(
        "this host has no route to " + String.join(", ", endpoints) + ", so its address is unknown; fix DNS or the "
            + "network, or set QUORATE_ADDRESS"));
  }

  private void run() {
    try {
      for (long pauseMs = 0; !stopped.await(pauseMs, TimeUnit.MILLISECONDS); ) {
        try {
          step();
          retries.succeeded();
          pauseMs = HEARTBEAT_MS;
        } catch (QuorateException e) {
          pauseMs = stopped.getCount() == 0 ? 0 : retries.failed(e);
        } catch (RuntimeException | VirtualMachineError e) {
          pauseMs = retries.failedUnexpectedly(e);
        }
        checkLoopback();
        hasTried = true;
        outage.wake();
      }
    } catch (InterruptedException e) {
      LOG.log(Level.WARNING, name + " was interrupted, and will expire");
    }
  }

  private void step() throws QuorateException, InterruptedException {
    if (lease != null) {
      try {
        channel.send(renewal(), Deadline.NEVER);
        return;
      } catch (QuorateException e) {
        // After 412, another process has the ID. Registering again would make the two replace each other.
        if (e.status() != 404 || stopped.getCount() == 0) {
          throw e;
        }
        LOG.log(Level.WARNING, name + " was lost; registering again");
        lease = null;
      }
    }
    if (Hosts.isWildcard(address)) {
      address = ownAddress();
    }
    if (requestId == null || requestIdEnd.hasPassed()) {
      requestId = UUID.randomUUID().toString();
      requestIdEnd = Deadline.in(REQUEST_ID_MS);
    }
    var body = Map.of("address", address, "port", instance.port(), "zone", instance.zone(),
        "version", instance.version(), "weight", instance.weight(), "metadata", instance.metadata(),
        "requestId", requestId);
    lease = channel.send(new Request<>("PUT", path, body, 0, Granted.class), Deadline.NEVER).lease();
    requestId = null;
  }

  private void drain(Deadline end) throws QuorateException, InterruptedException {
    // Leave time to deregister.
    Deadline last = end.plus(-1_000).orEarlier(Deadline.in(DRAIN_MS + MAX_DRAIN_MS));
    Deadline unconfirmed = last.orEarlier(Deadline.in(DRAIN_MS));
    while (true) {
      // This short request also finds a responsive member for the long one.
      persist(renewal(), end);
      long waitMs = Math.max(1, Math.min(DRAIN_REQUEST_MS, last.remainingMs()));
      var body = Map.of("lease", lease, "waitMs", waitMs);
      Drain drain = persist(new Request<>("POST", path + "/drain", body, waitMs, Drain.class), end);
      if (drain.done()) {
        return;
      }
      outwaitCaches(last.orEarlier(Deadline.in(Math.max(drain.remainingMs(), 100))));
      if ((drain.remainingMs() > 0 ? last : unconfirmed).hasPassed()) {
        LOG.log(Level.WARNING, name + ": not every consumer has confirmed the drain: " + drain.missing());
        return;
      }
    }
  }

  /** Consumers keep calling until their caches expire, even if the cluster fails meanwhile. */
  private void outwaitCaches(Deadline end) throws InterruptedException {
    while (!end.hasPassed()) {
      Thread.sleep(Math.min(end.remainingMs(), HEARTBEAT_MS));
      try {
        channel.send(renewal(), end);
      } catch (QuorateException e) {
        LOG.log(Level.DEBUG, name + " was not renewed: " + e);
      }
    }
    giveUpAt = Deadline.in(FAILOVER_MS);
  }

  /** Retries until no member has responded for FAILOVER_MS. */
  private <T> T persist(Request<T> request, Deadline end) throws QuorateException, InterruptedException {
    Deadline limit = end.orEarlier(giveUpAt.plus(request.waitMs()));
    while (true) {
      try {
        T result = channel.send(request, limit);
        giveUpAt = Deadline.in(FAILOVER_MS);
        return result;
      } catch (QuorateException e) {
        if (e.status() != 0 || limit.remainingMs() <= 250) {
          throw e;
        }
        Thread.sleep(250);
      }
    }
  }

  private Request<Object> renewal() {
    return write("POST", "/renew", Map.of());
  }

  private Request<Object> write(String method, String action, Map<String, String> fields) {
    var body = new HashMap<>(fields);
    body.put("lease", lease);
    return new Request<>(method, path + action, body, 0, Object.class);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
