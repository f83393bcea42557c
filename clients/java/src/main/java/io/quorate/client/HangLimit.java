package io.quorate.client;

import java.util.Arrays;

/** Learns from a server's recent requests how long one may wait for its response before it counts as hung. */
final class HangLimit {
  /** The limit until enough requests have succeeded. It is just over the common long poll of 30 s. */
  static final int INITIAL_MS = 35_000;
  private static final int MIN_MS = 5_000;
  private static final int MIN_SAMPLES = 20;
  private static final int MAX_SAMPLES = 1_000;

  private final int[] recent = new int[Counts.BUCKETS];
  private volatile int ms = INITIAL_MS;

  int ms() {
    return ms;
  }

  /** Call this also for a request that succeeds after it was counted as hung, or slow routes would stay hung. */
  synchronized void learn(long tookMs) {
    recent[Counts.bucketOf(tookMs)]++;
    int total = Arrays.stream(recent).sum();
    if (total < MIN_SAMPLES) {
      return;
    }
    int percentile99 = recent.length;
    for (int slower = 0; 100 * slower <= total; slower += recent[percentile99]) {
      percentile99--;
    }
    ms = Math.max(MIN_MS, 4 * (4 << percentile99));
    if (total >= MAX_SAMPLES) {
      Arrays.setAll(recent, at -> recent[at] / 2);
    }
  }
}
