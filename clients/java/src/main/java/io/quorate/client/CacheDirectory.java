package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.Channel.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Deletes the cache files of services that this client does not follow and that have no instances. Only the thread that
 * polls may sweep.
 */
final class CacheDirectory {
  // Leases that have expired in an outage return well within this time after it.
  private static final int SETTLE_MS = 60_000;
  // How long a sweep may delay the next poll.
  private static final int STEP_MS = 200;

  private record Listing(List<Object> instances) {}

  private final Path path;
  private final Members members;
  private final long idleMs;
  private final Predicate<String> isFollowed;
  private final Deque<Path> unchecked = new ArrayDeque<>();
  /** Asking about these again would only fill the audit log. */
  private final Set<String> rejected = new HashSet<>();
  /** Null until a member has sent a current response. */
  private Deadline sweepAt;

  CacheDirectory(Path path, Members members, long idleMs, Predicate<String> isFollowed) {
    this.path = path;
    this.members = members;
    this.idleMs = idleMs;
    this.isFollowed = isFollowed;
  }

  Path fileOf(String name) {
    return path.resolve(URLEncoder.encode(name, UTF_8) + ".json");
  }

  /** Checks some files, if a sweep is due. The channel is null in an outage. Returns true if files remain. */
  boolean sweep(Channel channel) throws InterruptedException {
    if (channel == null) {
      postpone();
    } else if (sweepAt == null) {
      sweepAt = Deadline.in(Math.min(SETTLE_MS, idleMs));
    } else if (unchecked.isEmpty() && sweepAt.hasPassed()) {
      sweepAt = Deadline.in(idleMs);
      listFiles();
    }
    for (var end = Deadline.in(STEP_MS); !unchecked.isEmpty() && !end.hasPassed(); ) {
      try {
        check(unchecked.remove(), channel);
      } catch (QuorateException e) {
        postpone();
      } catch (IOException | RuntimeException | AssertionError | StackOverflowError e) {
        // The directory may hold anything, and another process may delete a file first.
      }
    }
    return !unchecked.isEmpty();
  }

  private void postpone() {
    unchecked.clear();
    sweepAt = null;
  }

  private void listFiles() {
    try (var files = Files.list(path)) {
      files.forEach(unchecked::add);
    } catch (IOException | UncheckedIOException e) {
      // The directory is created with its first file.
    }
  }

  private void check(Path file, Channel channel) throws IOException, InterruptedException {
    String fileName = file.getFileName().toString();
    String name = URLDecoder.decode(fileName.replaceFirst("\\.json$", ""), UTF_8);
    if (rejected.contains(name) || !isUnused(file, name)) {
      return;
    }
    if (fileName.startsWith(Cache.TEMPORARY_PREFIX)) {
      // A process was killed during a write.
      Files.delete(file);
    } else if (file.equals(fileOf(name)) && isOwn(file, name)) {
      String route = "services/" + URLEncoder.encode(name, UTF_8).replace("%2F", "/") + "/instances";
      Listing listing;
      try {
        listing = channel.send(new Request<>("GET", route, null, 0, Listing.class), Deadline.NEVER);
      } catch (QuorateException e) {
        if (e.status() == 0) {
          throw e;
        }
        rejected.add(name);
        return;
      }
      if (!listing.instances().isEmpty()) {
        // Other processes that share the directory need not ask too.
        Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
      } else if (isUnused(file, name)) {
        Files.delete(file);
      }
    }
  }

  private boolean isUnused(Path file, String name) throws IOException {
    return !isFollowed.test(name) && Files.isRegularFile(file)
        && System.currentTimeMillis() - Files.getLastModifiedTime(file).toMillis() >= idleMs;
  }

  /** A file without a label may belong to any cluster. */
  private boolean isOwn(Path file, String name) throws IOException {
    var cached = Channel.GSON.fromJson(Files.readString(file), InstanceList.Cached.class);
    var origin = new Cache.Origin(cached.name(), cached.cluster(), cached.endpoints(), cached.asOfMs());
    return cached.endpoints() != null && new Cache(name, file, members).mismatch(origin) == null;
  }
}
