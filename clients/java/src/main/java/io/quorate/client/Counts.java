package io.quorate.client;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** The request counts that no poll has carried yet. */
final class Counts {
  static final int BUCKETS = 14;
  /** Stands for a duration that says nothing about the service, such as that of a long poll. */
  static final long UNTIMED = -1;

  enum Outcome {
    SUCCEEDED, REFUSED, FAILED, HUNG;

    static Outcome of(int status) {
      return status >= 500 ? FAILED : status >= 400 ? REFUSED : SUCCEEDED;
    }
  }

  private long calls;
  private long errors;
  private long classified;
  private long refused;
  private long hung;
  private long[] durations = {};
  private boolean isServer;

  /** The buckets end at 4 ms, 8 ms and so on. */
  static int bucketOf(long ms) {
    return Math.min(Long.SIZE - Long.numberOfLeadingZeros(ms / 4), BUCKETS - 1);
  }

  /** Returns false if there is no room. Without polls, nothing takes the counts away. */
  synchronized boolean add(long moreCalls, long moreErrors) {
    if (moreCalls >= Integer.MAX_VALUE - calls) {
      return false;
    }
    calls += moreCalls;
    errors += moreErrors;
    return true;
  }

  synchronized void addServed(Outcome outcome, long ms) {
    isServer = true;
    addRequest(outcome, ms);
  }

  /** A server's calls are not timed, because many fast ones would hide its slow responses. */
  synchronized void addCall(Outcome outcome, long ms) {
    addRequest(outcome, isServer ? UNTIMED : ms);
  }

  /** Returns the counts since the last time, as the fields of a poll. */
  synchronized Map<String, Object> take() {
    var fields = new HashMap<String, Object>(Map.of("calls", calls, "errors", errors));
    if (classified > 0) {
      fields.put("outcomes", Map.of("calls", classified, "refused", refused, "hung", hung, "durations", durations));
    }
    calls = errors = classified = refused = hung = 0;
    durations = new long[0];
    return fields;
  }

  private void addRequest(Outcome outcome, long ms) {
    if (!add(1, outcome == Outcome.FAILED || outcome == Outcome.HUNG ? 1 : 0)) {
      return;
    }
    classified++;
    refused += outcome == Outcome.REFUSED ? 1 : 0;
    hung += outcome == Outcome.HUNG ? 1 : 0;
    if (outcome == Outcome.SUCCEEDED && ms != UNTIMED) {
      int bucket = bucketOf(ms);
      durations = bucket < durations.length ? durations : Arrays.copyOf(durations, bucket + 1);
      durations[bucket]++;
    }
  }
}
