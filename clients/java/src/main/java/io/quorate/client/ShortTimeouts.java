package io.quorate.client;

import java.util.Arrays;

/**
 * Recognizes callers that time out before the disconnect threshold. One such request looks like a closed tab, but a
 * healthy server rarely has many: only a twentieth of its requests outlast its 95th percentile.
 */
final class ShortTimeouts {
  private static final int MIN_SAMPLES = 20;
  // A slow request whose caller left adds SLOW_SCORE, and any other takes away 1, so the score rises if over about a
  // tenth of the requests are abandoned while slow.
  private static final int SLOW_SCORE = 10;
  private static final int TIMEOUT_SCORE = 100;
  private static final int MAX_SCORE = 200;

  private final long[] latestMs = new long[100];
  private long successes;
  private int score;

  synchronized void learn(long tookMs) {
    latestMs[(int) (successes++ % latestMs.length)] = tookMs;
    score = Math.max(score - 1, 0);
  }

  /** Records an early disconnect, and returns true if it counts as a timeout. */
  synchronized boolean noteDisconnect(long waitedMs) {
    boolean isSlow = isSlow(waitedMs);
    score = isSlow ? Math.min(score + SLOW_SCORE, MAX_SCORE) : Math.max(score - 1, 0);
    return isSlow && score >= TIMEOUT_SCORE;
  }

  /** Returns true for a duration that is a quarter above the 95th percentile. */
  private boolean isSlow(long waitedMs) {
    int samples = (int) Math.min(successes, latestMs.length);
    long similar = Arrays.stream(latestMs, 0, samples).filter(each -> 1.25 * each >= waitedMs).count();
    return samples >= MIN_SAMPLES && 20 * similar <= samples;
  }
}
