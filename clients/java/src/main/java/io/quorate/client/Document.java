package io.quorate.client;

import static io.quorate.client.Retries.LOG;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/** A configuration document. */
public final class Document<T> extends Subscription {
  private static final int FIRST_VALUE_MS = 30_000;

  /** Converts a version's text, which has no byte order mark, or throws to reject it. */
  @FunctionalInterface
  public interface Parser<T> {
    /** Returns the value. */
    T parse(String text) throws Exception;
  }

  /** Puts a new value into effect. */
  @FunctionalInterface
  public interface Listener<T> {
    /** If this throws, the version is reported as rejected, which rolls a canary release back. */
    void onChange(T value) throws Exception;
  }

  /** A valid stable version. Its origin is null unless it is from the cache file. */
  private record Stable(String text, long version, long revision, Cache.Origin origin) {}

  private final Parser<T> parser;
  private final List<Listener<? super T>> listeners = new CopyOnWriteArrayList<>();
  private final Object lock = new Object();
  // These are set after the first update, and once waiting longer cannot bring a first value.
  private volatile boolean isSettled;
  private volatile boolean isFinal;
  private volatile boolean isFromCluster;
  private volatile T value;
  // The text and number of the version in use. The cache file's is 0.
  private volatile String text;
  private volatile long version;
  /** Why the last update is not in use. */
  private volatile QuorateException error;
  /** True if a listener failed with the version in use, which is then tried again if it is sent again. */
  private volatile boolean hasFailed;
  private volatile String tag;
  private volatile Stable stable;
  private Update next;
  private Thread applier;

  Document(Poller poller, String name, Parser<T> parser, Path cacheFile) {
    super(poller, name, cacheFile);
    this.parser = parser;
  }

  /** Returns the last valid version. */
  public T value() {
    return value;
  }

  /** Calls the listener with each new value, in a background thread. Returns a task that removes the listener. */
  public Runnable onChange(Listener<? super T> listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  /** Stops following the document. It keeps its last value. */
  public void stop() {
    poller.remove(this);
    cache.flush();
  }

  void awaitFirstValue() throws QuorateException, InterruptedException {
    cache.load(this::loadCache);
    poller.add(this);
    try {
      var end = Deadline.in(FIRST_VALUE_MS);
      if (cache.isLoaded() && settlesForCache()) {
        cache.logUse(failure());
        return;
      }
      // Keep waiting after an invalid version, because the rejection rolls a bad canary back.
      poller.outage.await(() -> isFinal, end);
      if (!isFromCluster) {
        throw QuorateException.failureOf("watch of " + name, failure());
      }
    } catch (QuorateException | InterruptedException e) {
      stop();
      throw e;
    }
  }

  /** Waits briefly for the cluster, and returns true if the program must start from the cache. */
  private boolean settlesForCache() throws InterruptedException {
    Outage outage = poller.outage;
    var end = Deadline.in(Outage.CACHE_AFTER_MS);
    if (!outage.await(() -> isSettled || (tag == null && outage.isActive()), end) && tag == null) {
      outage.set(true);
    }
    checkCache();
    return cache.isLoaded();
  }

  private QuorateException failure() {
    return Objects.requireNonNullElseGet(error, poller::failure);
  }

  @Override
  Report report() {
    synchronized (lock) {
      if (applier != null || error == null) {
        return new Report(name, tag, applier == null ? null : true, null, null, null);
      }
      return new Report(name, tag, null, "%.256s".formatted(error.getMessage()), version, null);
    }
  }

  @Override
  void receive(Update update) {
    synchronized (lock) {
      if (!update.tag().equals(tag)) {
        // The program's code gets its own thread, so that it cannot hold up the poll. If that cannot start, the old tag
        // makes the member send the update again.
        applier = applier == null ? Retries.start(name, this::applyAll) : applier;
        tag = update.tag();
        next = update;
      }
    }
  }

  @Override
  void awaitApplied(Deadline end) throws InterruptedException {
    Thread running;
    synchronized (lock) {
      running = applier;
    }
    if (running != null) {
      end.join(running);
    }
  }

  @Override
  void giveUpWaiting() {
    isSettled = isFinal = true;
  }

  private void applyAll() {
    for (Update update = takeNext(); update != null; update = takeNext()) {
      error = apply(update);
      isSettled = true;
      if (error == null || error.status() != 0) {
        isFinal = true;
      }
      poller.outage.wake();
    }
    poller.reportSoon();
  }

  private Update takeNext() {
    synchronized (lock) {
      Update update = next;
      next = null;
      applier = update == null ? null : applier;
      return update;
    }
  }

  /** Returns why the update was rejected, or null. */
  private QuorateException apply(Update update) {
    QuorateException failure = update.failure();
    if (failure != null && failure.status() == 404) {
      LOG.log(Level.WARNING, "watch of " + name + ": the document does not exist");
      return new QuorateException("the document does not exist", 0, failure.reason());
    }
    if (failure != null) {
      return failure;
    }
    keepIfLost(update);
    try {
      use(textOf(Base64.getDecoder().decode(update.value())), update);
    } catch (Exception | Error e) {
      cache.stage(null);
      String reason = update.secret() ? withoutMessage(e) : e.toString();
      LOG.log(Level.WARNING, "watch of " + name + " rejected version " + update.version() + ": " + reason);
      return new QuorateException(reason, 0, "INVALID_CONFIG");
    }
    cache.flush();
    return null;
  }

  private void use(String newText, Update update) throws Exception {
    boolean isNew = hasFailed || !newText.equals(text);
    T parsed = isNew ? parser.parse(newText) : value;
    // A release may be rolled back while this process is down.
    cache.stage(update.release() == 0 ? file -> saveCache(file, newText, update) : null);
    value = parsed;
    isFromCluster = true;
    cache.onSuperseded();
    version = update.version();
    text = newText;
    hasFailed = true;
    for (var listener : isNew ? listeners : List.<Listener<? super T>>of()) {
      listener.onChange(value);
    }
    hasFailed = false;
    if (update.release() == 0) {
      stable = new Stable(newText, update.version(), update.revision(), null);
    }
  }

  /** Warns if the cluster has gone back to before the stable version, which may now exist only in this process. */
  private void keepIfLost(Update update) {
    Stable held = stable;
    // A document that was purged and created again has a lower version too, but a higher revision.
    if (held == null || update.version() >= held.version() || update.revision() >= held.revision()) {
      return;
    }
    stable = null;
    if (held.origin() == null || cache.mismatch(held.origin()) == null) {
      LOG.log(Level.WARNING, "watch of " + name + ": the cluster has lost version " + held.version()
          + ", probably in a restore; " + cache.keepLost(held.text(), held.revision()));
    }
  }

  private void loadCache(Path file) throws Exception {
    String content = Files.readString(file);
    var origin = new Cache.Origin(name, null, null, Files.getLastModifiedTime(file).toMillis());
    if (Files.exists(labelOf(file))) {
      var label = Channel.GSON.fromJson(Files.readString(labelOf(file)), Cache.Origin.class);
      // An older library or a person may have replaced the file.
      origin = label.sha256().equals(sha256(content)) ? label : origin;
    }
    // Another document need not parse, and its label is the better explanation.
    if (name.equals(origin.name()) || origin.endpoints() == null) {
      try {
        value = parser.parse(withoutMark(content));
      } catch (Exception | AssertionError e) {
        // The file does not say whether it holds a secret.
        throw new IOException(withoutMessage(e));
      }
      text = withoutMark(content);
      stable = new Stable(content, origin.version(), origin.revision(), origin);
    }
    cache.onLoaded(origin);
  }

  /** The file holds the bare value, so its origin goes into a second one. */
  private void saveCache(Path file, String content, Update update) throws IOException, NoSuchAlgorithmException {
    Members members = poller.members;
    var origin = new Cache.Origin(name, members.cluster, members.names(), System.currentTimeMillis(), sha256(content),
        update.version(), update.revision());
    Cache.replace(file, content);
    Cache.replace(labelOf(file), Channel.GSON.toJson(origin));
  }

  private static String withoutMessage(Throwable error) {
    return error.getClass().getName() + " (message withheld: it may quote a secret)";
  }

  /** Decodes UTF-8, or UTF-16 if a byte order mark says so. */
  private static String textOf(byte[] bytes) {
    int start = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << 8 | bytes[1] & 0xff;
    return withoutMark(new String(bytes, start == 0xfeff || start == 0xfffe ? UTF_16 : UTF_8));
  }

  private static String withoutMark(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private static Path labelOf(Path file) {
    return file.resolveSibling(file.getFileName() + ".origin");
  }

  private static String sha256(String content) throws NoSuchAlgorithmException {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content.getBytes(UTF_8)));
  }
}
