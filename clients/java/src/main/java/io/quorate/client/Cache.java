package io.quorate.client;

import static io.quorate.client.Retries.LOG;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** A file from which a document or service starts without the cluster, unless it comes from another cluster. */
final class Cache {
  /**
   * Where and when the content was fetched. Files of 0.5.0 have no endpoints, and only documents have a hash, a version
   * and a revision.
   */
  record Origin(String name, String cluster, List<String> endpoints, long asOfMs, String sha256, long version,
      long revision) {
    Origin {
      Channel.require(name != null && asOfMs >= 0);
      endpoints = endpoints == null ? null : List.copyOf(endpoints);
    }

    Origin(String name, String cluster, List<String> endpoints, long asOfMs) {
      this(name, cluster, endpoints, asOfMs, null, 0, 0);
    }
  }

  /** Reads or writes the file. */
  interface Access {
    void run(Path file) throws Exception;
  }

  static final String TEMPORARY_PREFIX = ".quorate-";

  private final String name;
  private final Path file;
  private final Members members;
  private final AtomicReference<Access> unsaved = new AtomicReference<>();
  private final Object writing = new Object();
  /** Null unless loaded content stands in for the cluster's. */
  private volatile Origin loaded;
  private volatile boolean isInUse;

  /** Without a file, the cache does nothing. */
  Cache(String name, Path file, Members members) {
    this.name = name;
    this.file = file == null ? null : file.toAbsolutePath();
    this.members = members;
  }

  /** Runs the reader if the file exists. The reader ends with a call of {@link #onLoaded}. */
  void load(Access reader) {
    try {
      if (file != null && Files.exists(file)) {
        reader.run(file);
      }
    } catch (Exception | AssertionError | StackOverflowError e) {
      LOG.log(Level.WARNING, name + " cannot use the cache file " + file + ": " + e);
    }
  }

  void onLoaded(Origin origin) {
    loaded = origin;
  }

  /** Called once a member has replaced or confirmed the content. */
  synchronized void onSuperseded() {
    loaded = null;
  }

  boolean isLoaded() {
    return loaded != null;
  }

  boolean isWaiting() {
    return loaded != null && !isInUse;
  }

  /** Returns true, once, if the loaded content must not be used. */
  synchronized boolean discardIfForeign() {
    String reason = loaded == null ? null : mismatch(loaded);
    if (reason != null) {
      LOG.log(Level.WARNING, name + " is ignoring the cache file " + file + ": " + reason);
      loaded = null;
    }
    return reason != null;
  }

  synchronized void logUse(QuorateException cause) {
    if (isWaiting()) {
      isInUse = true;
      long age = Math.max(0, System.currentTimeMillis() - loaded.asOfMs()) / 1_000;
      LOG.log(Level.WARNING,
          name + " starts from the cache file " + file + " (age " + age + "s): " + cause.getMessage());
    }
  }

  /** Sets what the next flush writes, which is nothing for null. */
  void stage(Access writer) {
    unsaved.set(file == null ? null : writer);
  }

  void flush() {
    synchronized (writing) {
      Access writer = unsaved.getAndSet(null);
      try {
        if (writer != null) {
          writer.run(file);
        }
      } catch (Exception e) {
        LOG.log(Level.WARNING, name + " cannot write the cache file: " + e);
      }
    }
  }

  /** Saves content that the cluster has lost beside the file, and returns the outcome for a log message. */
  String keepLost(String content, long revision) {
    if (file == null) {
      return "there is no cache file, so no copy is kept";
    }
    Path copy = file.resolveSibling(file.getFileName() + ".lost-" + revision);
    try {
      replace(copy, content);
      return "keeping a copy in " + copy;
    } catch (IOException e) {
      return "cannot keep a copy: " + e;
    }
  }

  /** Returns why content of this origin belongs elsewhere, or null. */
  String mismatch(Origin origin) {
    String cluster = members.cluster;
    if (origin.endpoints() == null) {
      return null;
    }
    if (!name.equals(origin.name())) {
      return "it holds another document or service";
    }
    if (cluster != null && origin.cluster() != null) {
      return cluster.equals(origin.cluster()) ? null : "it comes from another cluster";
    }
    return Collections.disjoint(origin.endpoints(), members.names()) ? "it shares no endpoint with this client" : null;
  }

  /** Replaces a file atomically. Only the owner can read it, which matters because documents may hold secrets. */
  static void replace(Path file, String text) throws IOException {
    Path temporary = Files.createTempFile(file.getParent(), TEMPORARY_PREFIX, null);
    try {
      Files.move(Files.writeString(temporary, text, WRITE, SYNC), file, ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }
}
