package io.quorate.client;

import io.quorate.client.Members.Target;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/** One attempt at each member in turn. */
final class Round {
  private final Members members;
  private final Map<Target, String> failures = new ConcurrentHashMap<>();
  /** Set once a member has reported that it has no quorum. */
  volatile boolean lacksQuorum;

  Round(Members members) {
    this.members = members;
  }

  /** Returns null if every member has failed. */
  Target next() {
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

  void failed(Target target, String reason) {
    failures.put(target, target.uri() + ": " + reason);
    members.skip(target);
  }

  QuorateException failure() {
    return QuorateException.unreachable(
        lacksQuorum ? "the members that respond have no quorum" : String.join("; ", new TreeSet<>(failures.values())));
  }
}
