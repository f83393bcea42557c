package io.quorate.client;

import java.util.function.BooleanSupplier;

/** A point on the monotonic clock, in milliseconds. */
record Deadline(long atMs) {
  static final Deadline NEVER = in(Long.MAX_VALUE);

  static Deadline in(long ms) {
    return new Deadline(now() + Math.min(ms, Long.MAX_VALUE / 4));
  }

  private static long now() {
    return System.nanoTime() / 1_000_000;
  }

  long remainingMs() {
    return Math.max(0, atMs - now());
  }

  long elapsedMs() {
    return now() - atMs;
  }

  boolean hasPassed() {
    return remainingMs() == 0;
  }

  Deadline plus(long ms) {
    return new Deadline(atMs + ms);
  }

  Deadline orEarlier(Deadline other) {
    return atMs <= other.atMs ? this : other;
  }

  /** Waits on a monitor that the caller holds. Returns false if the deadline passes before the condition is true. */
  boolean await(Object monitor, BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      if (hasPassed()) {
        return false;
      }
      monitor.wait(Math.max(1, remainingMs()));
    }
    return true;
  }

  /** Returns false if the thread is still running at the deadline. */
  boolean join(Thread thread) throws InterruptedException {
    thread.join(Math.max(1, remainingMs()));
    return !thread.isAlive();
  }
}
