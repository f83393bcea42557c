package io.quorate.client;

import io.quorate.client.Members.Target;
import java.net.URI;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tries each member in turn, and before one that has never responded, those that have. A firewall may drop all packets
 * to the former, and a load balancer that has just failed may work at the next attempt.
 */
final class Round {
  // The retries of an endpoint before each one that has never responded, and the time in which they must start.
  private static final int MAX_RETRIES = 3;
  private static final int RETRY_MS = 1_000;

  private final Members members;
  private final Map<Target, String> failures = new ConcurrentHashMap<>();
  private final Map<URI, Integer> retries = new HashMap<>();
  /** Null until the first failure. */
  private Deadline retryUntil;
  private Deadline startedAt = Deadline.in(0);
  /** The endpoints that a retry would not help. */
  final Set<URI> stale = new HashSet<>();
  /** Set once a member has reported that it has no quorum. */
  volatile boolean lacksQuorum;

  Round(Members members) {
    this.members = members;
  }

  /** Returns null if every member has failed. */
  Target next() {
    Target target = nextUntried();
    startedAt = Deadline.in(0);
    if (target == null || members.responsive.contains(target.uri())) {
      return target;
    }
    for (URI endpoint : members.responsive) {
      if (failures.keySet().stream().noneMatch(each -> each.uri().equals(endpoint))) {
        return members.moveTo(endpoint);
      }
    }
    boolean mayRetry = retryUntil != null && !retryUntil.hasPassed();
    for (URI endpoint : members.responsive) {
      if (mayRetry && !stale.contains(endpoint) && retries.merge(endpoint, 1, Integer::sum) <= MAX_RETRIES) {
        failures.keySet().removeIf(each -> each.uri().equals(endpoint));
        return members.moveTo(endpoint);
      }
    }
    return target;
  }

  private Target nextUntried() {
    // An endpoint may be listed more than once.
    for (int repeats = 0; repeats < members.size() + failures.size(); repeats++) {
      Target target = members.current();
      if (!failures.containsKey(target)) {
        return target;
      }
      members.skip(target);
    }
    return null;
  }

  boolean isAtLastMember() {
    return failures.size() >= members.size() - 1 && !members.hasMoreAddresses();
  }

  /** The member was allowed to hold the request for {@code waitMs}. */
  void failed(Target target, String reason, long waitMs) {
    failures.put(target, target.uri() + ": " + reason);
    members.skip(target);
    if (!members.responsive.contains(target.uri())) {
      retries.clear();
      retryUntil = Deadline.in(RETRY_MS);
    } else if (retryUntil == null) {
      retryUntil = startedAt.plus(waitMs).orEarlier(Deadline.in(0)).plus(RETRY_MS);
    }
  }

  QuorateException failure() {
    return QuorateException.unreachable(
        lacksQuorum ? "the members that respond have no quorum" : String.join("; ", new TreeSet<>(failures.values())));
  }
}
