package io.quorate.client;

import java.util.Arrays;

/** Learns from a server's recent requests how long one may wait for its response before it counts as hung. */
final class HangLimit {
  /** The limit until enough requests have succeeded. It is just over the common long poll of 30 s. */
  static final int INITIAL_MS = 35_000;
  /** This is just under the common timeout of one second. */
  static final int MAX_DISCONNECT_MS = 900;
  private static final int MIN_DISCONNECT_MS = 100;
  private static final int MIN_MS = 5_000;
  private static final int MIN_SAMPLES = 20;
  private static final int MAX_SAMPLES = 1_000;

  private final int[] recent = new int[Counts.BUCKETS];
  private final ShortTimeouts shortTimeouts = new ShortTimeouts();
  private volatile int ms = INITIAL_MS;
  private volatile int disconnectMs = MAX_DISCONNECT_MS;

  int ms() {
    return ms;
  }

  /** A caller that leaves after this long has timed out. */
  int disconnectMs() {
    return disconnectMs;
  }

  /** Records that a caller left without a response, and returns true if that counts as a timeout. */
  boolean noteDisconnect(long waitedMs) {
    return waitedMs >= disconnectMs || shortTimeouts.noteDisconnect(waitedMs);
  }

  /** Call this also for a request that succeeds after it was counted as hung, or slow routes would stay hung. */
  synchronized void learn(long tookMs) {
    shortTimeouts.learn(tookMs);
    recent[Counts.bucketOf(tookMs)]++;
    int total = Arrays.stream(recent).sum();
    if (total < MIN_SAMPLES) {
      return;
    }
    ms = Math.max(MIN_MS, 4 * percentileMs(99, total));
    // The 99th percentile would let a few slow requests hide short timeouts.
    disconnectMs = Math.min(Math.max(MIN_DISCONNECT_MS, 2 * percentileMs(95, total)), MAX_DISCONNECT_MS);
    if (total >= MAX_SAMPLES) {
      Arrays.setAll(recent, at -> recent[at] / 2);
    }
  }

  /** Returns the upper bound of the percentile's bucket. */
  private int percentileMs(int percent, int total) {
    int bucket = 0;
    for (int seen = recent[0]; 100 * seen < percent * total; seen += recent[bucket]) {
      bucket++;
    }
    return 4 << bucket;
  }
}
