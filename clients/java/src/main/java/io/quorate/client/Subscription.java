package io.quorate.client;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A document or service that the process follows. */
abstract class Subscription {
  /** Which update the process has, and what became of it. Null fields are not sent. */
  record Report(String name, String tag, Boolean pending, String rejected, Long using, Long ageMs) {}

  record Endpoint(String id, String address, int port, String zone, String version, int weight,
      Map<String, String> metadata, double share, boolean standby) {
    Endpoint {
      Channel.require(id != null && !address.isEmpty() && port > 0 && share >= 0 && zone != null && version != null);
      metadata = Map.copyOf(metadata);
    }
  }

  /** It has an error, a document's content in Base64, or a service's instances. Stable versions have release 0. */
  record Update(String name, String tag, long version, long revision, long release, boolean secret, String value,
      List<Endpoint> instances, Channel.Failure error) {
    Update {
      // Members would reject every later poll that carries any other tag.
      Channel.require(name != null && !tag.isEmpty() && tag.length() <= 64 && version >= 0 && version < 1L << 53);
      instances = instances == null ? null : List.copyOf(instances);
    }

    QuorateException failure() {
      return error == null ? null : error.toException(error.status(), "");
    }
  }

  final String name;
  final Poller poller;
  final Cache cache;

  Subscription(Poller poller, String name, Path cacheFile) {
    this.poller = poller;
    this.name = checkName(name);
    cache = new Cache(name, cacheFile, poller.members);
  }

  static String checkName(String name) {
    if (!name.matches("[^/]+/.+") || name.length() > 1_024) {
      throw new IllegalArgumentException("%.100s must have the form namespace/name".formatted(name));
    }
    return name;
  }

  abstract Report report();

  abstract void receive(Update update);

  /** Called after each poll, with the age of the member's state, or null if no member has served it. */
  void onPolled(Long staleMs) {}

  /** Drops cached content that belongs to another cluster. */
  void checkCache() {
    cache.discardIfForeign();
  }

  /** Returns true while the program waits for something fresher than a stale response. */
  boolean seeksFresher() {
    return false;
  }

  /** Called when every member in turn has failed or was stale. */
  void onRoundFailed() {}

  void awaitApplied(Deadline end) throws InterruptedException {}

  /** Called if the cluster has rejected the poll, or the client was closed. */
  abstract void giveUpWaiting();
}
