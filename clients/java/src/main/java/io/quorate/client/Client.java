package io.quorate.client;

import static io.quorate.client.Retries.LOG;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLContext;

/**
 * Service registration, discovery and dynamic configuration with Quorate. It is thread-safe.
 *
 * <p>Until the client is closed, a shutdown hook drains the instance and reports why the JVM exits. A signal is an
 * orderly exit, and {@code System.exit} is a crash, so close the client before you call it.
 */
public final class Client implements AutoCloseable {
  // How long the report of the exit may take. This covers one unresponsive member.
  private static final int LEAVE_MS = 5_000;

  final ServedRequests requests;
  private final Instance me;
  private final String listen;
  private final Duration grace;
  private final Poller poller;
  private final ServiceTable services;
  private final Thread hook = new Thread(this::onShutdown, "quorate shutdown");
  /** Guards the registration, and makes concurrent drains wait for the first. */
  private final ReentrantLock lock = new ReentrantLock();
  private Registration registration;
  private volatile ExecutorService serverThreads;
  /** True from the registration until the program or its server drains. The shutdown hook does not clear it. */
  private volatile boolean awaitsDrain;
  private volatile boolean isCutOff;
  private volatile boolean isClosed;

  /**
   * Creates a client. It does not contact the cluster.
   *
   * @param me describes this process; null in a program that does not register
   * @param settings QUORATE_ENDPOINTS and the other variables, usually {@code System.getenv()}
   */
  public Client(Instance me, Map<String, String> settings) throws IOException {
    this(new Builder(settings).instance(me));
  }

  private Client(Builder builder) throws IOException {
    var settings = builder.settings;
    var members = new Members(settings, builder.sslContext);
    me = builder.me == null ? null : builder.me.locate(members.names());
    listen = settings.get("QUORATE_LISTEN");
    grace = builder.grace;
    String consumer = me == null ? settings.getOrDefault("QUORATE_CONSUMER", "java-" + UUID.randomUUID())
        : Channel.GSON.toJson(
            Map.of("service", me.service(), "instance", me.id(), "zone", me.zone(), "version", me.version()));
    String zone = me == null ? settings.getOrDefault("QUORATE_ZONE", "") : me.zone();
    poller = new Poller(members, consumer, zone);
    services = new ServiceTable(poller, settings);
    poller.tidier = services::tidy;
    requests = new ServedRequests(poller.counts);
    changeHooks(() -> Runtime.getRuntime().addShutdownHook(hook));
  }

  /** Returns a builder whose defaults come from the environment. */
  public static Builder builder() {
    return new Builder(System.getenv());
  }

  /**
   * Starts an HTTP server on QUORATE_LISTEN or the instance's address, registers the instance and counts its requests.
   * When the JVM shuts down, it drains the instance, and then lets requests in progress finish.
   */
  public void serve(HttpHandler handler) throws IOException, InterruptedException {
    URI uri = listen == null ? instance().uri("/") : URI.create("http://" + listen);
    // The JDK writes headers and body separately, so Nagle's algorithm would delay each response by 40 ms.
    System.getProperties().putIfAbsent("sun.net.httpserver.nodelay", "true");
    var server = HttpServer.create(new InetSocketAddress(uri.getHost(), uri.getPort()), 1_024);
    serverThreads = Executors.newCachedThreadPool();
    server.setExecutor(serverThreads);
    server.createContext("/", exchange -> {
      URI target = exchange.getRequestURI();
      var request = requests.begin(target.getRawPath(), target.getRawQuery(), exchange.getRequestHeaders()::getFirst,
          false, () -> exchange.getResponseCode() > 0);
      try (exchange) {
        handler.handle(exchange);
      } catch (Throwable e) {
        request.end(exchange.getResponseCode(), e);
        throw e;
      }
      // Without a status, the caller got a closed connection.
      request.end(exchange.getResponseCode() > 0 ? exchange.getResponseCode() : 500, null);
    });
    // The port accepts connections already. If this throws, no server thread keeps the process alive.
    register();
    server.start();
  }

  /**
   * Keeps the instance registered until it is drained or the client is closed. Throws if the cluster rejects the
   * instance. If no member responds, it retries in the background.
   */
  public void register() throws QuorateException, InterruptedException {
    if (isCalledFrom("contextInitialized")) {
      LOG.log(Level.WARNING, "the container does not serve the application yet during contextInitialized, so the first "
          + "requests may fail. In Tomcat 10 or later, register with WebApp.register.");
    }
    lock.lockInterruptibly();
    try {
      if (isClosed) {
        throw new IllegalStateException("the client is closed");
      }
      registration = registration == null ? new Registration(poller.control, instance(), poller.outage) : registration;
      registration.awaitResult();
      awaitsDrain = true;
    } catch (QuorateException e) {
      registration = null;
      throw e;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the service "namespace/name", which is valid until the client is closed. A service that has been empty and
   * unused for 10 minutes is not watched until it is used again.
   */
  public Service service(String name) {
    InstanceList list = services.use(name);
    if (list == null) {
      throw new IllegalStateException("the client is closed");
    }
    return list.handle;
  }

  /**
   * Follows the document "namespace/key", and takes part in its canary releases. Waits up to 30 s for a valid value.
   *
   * @param cacheFile keeps the last valid stable version, for a start without the cluster; may be null
   */
  public <T> Document<T> watch(String name, Document.Parser<T> parser, Path cacheFile)
      throws QuorateException, InterruptedException {
    var document = new Document<>(poller, name, parser, cacheFile);
    document.awaitFirstValue();
    return document;
  }

  /** Counts requests and how many of them failed, for canary analysis. See also {@link CountingFilter}. */
  public void count(long calls, long errors) {
    if (errors < 0 || errors > calls) {
      throw new IllegalArgumentException("errors must be between 0 and the number of calls");
    }
    poller.counts.add(calls, errors);
  }

  /**
   * Starts counting one call of a gRPC server, for canary analysis. Call it in the server's outermost interceptor.
   *
   * @param method the full name, such as "shop.Orders/Get"
   * @param isStream true unless the method is unary
   * @param timeout the time until the call's deadline, or null if it has none
   */
  public CountedRpc countRpc(String method, boolean isStream, Duration timeout) {
    return new CountedRpc(requests, method, isStream, timeout);
  }

  /**
   * Drains and deregisters the instance. Keep serving until this returns. Watches continue. It lasts as long as the
   * drain needs, and gives up after 7 s without a response from the cluster.
   */
  public void drain() {
    if (reportIfLate()) {
      // An undeployed application must not go on confirming versions.
      close();
    }
    interruptibly(() -> drainBy(Deadline.NEVER, false));
  }

  /** Drains the instance as {@link #drain} does, reports the exit, and ends all threads and connections. */
  @Override
  public void close() {
    closeBy(Deadline.NEVER, Exit.UNKNOWN);
  }

  /** Like {@link #close()}, but returns within the timeout. */
  public void close(Duration timeout) {
    closeBy(Deadline.in(timeout.toMillis()), Exit.UNKNOWN);
  }

  /** Like {@link #close()}, for a program that ends because of a failure. Canary analysis counts that as a crash. */
  public void abort(Throwable failure) {
    // The message is left out, because it may quote a secret.
    closeBy(Deadline.NEVER, Exit.crash(failure.getClass().getName()));
  }

  /**
   * Does the work of a short-lived program, such as a cron job, and closes the client. Canary analysis counts a return
   * as a good run and an exception as a crash, which {@link #close()} cannot tell apart.
   */
  public <E extends Exception> void runJob(Job<E> job) throws E {
    try {
      job.run();
    } catch (Throwable e) {
      abort(e);
      throw e;
    }
    closeBy(Deadline.NEVER, Exit.ORDERLY);
  }

  /** Drains the instance of a server that is about to stop, and lets its requests finish. */
  void beforeServerStops(Exit exit) {
    awaitsDrain = false;
    poller.announce(exit);
    interruptibly(() -> {
      drainBy(Deadline.NEVER, exit.isCrash());
      requests.awaitFinished(Deadline.in(graceMs(exit)));
    });
  }

  /** The thread that has called System.exit may be serving a request, and never ends. */
  private long graceMs(Exit exit) {
    return exit.isCrash() ? 1_000 : grace.toMillis();
  }

  private boolean reportIfLate() {
    boolean isLate = awaitsDrain && isCalledFrom("contextDestroyed");
    if (isLate) {
      LOG.log(Level.ERROR, "contextDestroyed is too late to drain, because the container has stopped serving, so "
          + "requests may have failed. In Tomcat 10 or later, register with WebApp.register. In an embedded server, "
          + "call drain() before stopping it. Otherwise, let `quorate run` register the container.");
    }
    awaitsDrain = false;
    return isLate;
  }

  private static boolean isCalledFrom(String method) {
    return StackWalker.getInstance().walk(frames -> frames.anyMatch(each -> each.getMethodName().equals(method)));
  }

  /** An empty variable counts as unset. */
  static Map<String, String> withoutBlanks(Map<String, String> settings) {
    var result = new HashMap<>(settings);
    result.replaceAll((name, value) -> value.strip());
    result.values().removeIf(String::isEmpty);
    return result;
  }

  /** Other hooks may still be finishing requests, so the client stays open for them. */
  private void onShutdown() {
    Exit exit = Exit.ofShutdown();
    poller.announce(exit);
    interruptibly(() -> {
      drainBy(Deadline.NEVER, exit.isCrash());
      flushCaches(exit);
      poller.awaitAnnounced(leaveBy(Deadline.NEVER));
      if (serverThreads != null) {
        serverThreads.shutdown();
        serverThreads.awaitTermination(graceMs(exit), TimeUnit.MILLISECONDS);
      }
    });
  }

  private void drainBy(Deadline end, boolean hasCrashed) throws InterruptedException {
    if (lock.tryLock(end.remainingMs(), TimeUnit.MILLISECONDS)) {
      try {
        isCutOff = registration == null ? isCutOff : !registration.end(end, hasCrashed);
      } finally {
        registration = null;
        lock.unlock();
      }
    }
  }

  private void closeBy(Deadline end, Exit exit) {
    reportIfLate();
    poller.announce(exit);
    interruptibly(() -> drainBy(end, exit.isCrash()));
    isClosed = true;
    interruptibly(() -> poller.close(leaveBy(end)));
    flushCaches(exit);
    interruptibly(requests::close);
    if (serverThreads == null) {
      changeHooks(() -> Runtime.getRuntime().removeShutdownHook(hook));
    }
  }

  private void flushCaches(Exit exit) {
    // A value whose listener has not returned may be the cause of a crash.
    if (!exit.isCrash()) {
      poller.flushCaches();
    }
  }

  private Deadline leaveBy(Deadline end) {
    return end.orEarlier(Deadline.in(isCutOff ? 0 : LEAVE_MS));
  }

  /** Returns the instance, with the default address and ID for this client's endpoints. Throws if there is none. */
  public Instance instance() {
    return Objects.requireNonNull(me, "pass an instance to the client in order to register");
  }

  private interface Step {
    void run() throws InterruptedException;
  }

  private static void interruptibly(Step step) {
    try {
      step.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void changeHooks(Runnable change) {
    try {
      change.run();
    } catch (IllegalStateException e) {
      // The JVM is shutting down already.
    }
  }

  /** The work of {@link #runJob}. */
  @FunctionalInterface
  public interface Job<E extends Exception> {
    /** Throws if the run has failed. */
    void run() throws E;
  }

  /** Configures a client. */
  public static final class Builder {
    private final Map<String, String> settings;
    private Instance me;
    private SSLContext sslContext;
    private Duration grace = Duration.ofMinutes(1);

    private Builder(Map<String, String> environment) {
      settings = withoutBlanks(environment);
    }

    /** Describes this process. Leave it out in a program that is not part of a service. */
    public Builder instance(Instance instance) {
      me = instance;
      return this;
    }

    /** Sets the members, as host:port or as URLs. A name with several addresses stands for all of them. */
    public Builder endpoints(List<String> endpoints) {
      settings.put("QUORATE_ENDPOINTS", String.join(",", endpoints));
      return this;
    }

    /** Sets the token, in place of any token file. */
    public Builder token(String token) {
      settings.remove("QUORATE_TOKEN_FILE");
      settings.put("QUORATE_TOKEN", token.strip());
      return this;
    }

    /** Sets a file that is reread for every request, in place of any token. */
    public Builder tokenFile(Path file) {
      settings.remove("QUORATE_TOKEN");
      settings.put("QUORATE_TOKEN_FILE", file.toString());
      return this;
    }

    /** Enables TLS, and trusts the certificates in this PEM file. */
    public Builder caCertificate(Path file) {
      settings.put("QUORATE_CACERT", file.toString());
      sslContext = null;
      return this;
    }

    /** Enables TLS with this context, for example to present a client certificate. */
    public Builder sslContext(SSLContext context) {
      sslContext = Objects.requireNonNull(context);
      return this;
    }

    /** Sets a directory that keeps the last instances of each service, for a start without the cluster. */
    public Builder cacheDir(Path directory) {
      settings.put("QUORATE_CACHE_DIR", directory.toAbsolutePath().toString());
      return this;
    }

    /** Sets how long requests in progress have to finish, in the built-in server or Tomcat. The default is 1 minute. */
    public Builder grace(Duration duration) {
      grace = Objects.requireNonNull(duration);
      return this;
    }

    /** Creates the client. It does not contact the cluster. */
    public Client build() throws IOException {
      return new Client(this);
    }
  }
}
