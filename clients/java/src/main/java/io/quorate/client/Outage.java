package io.quorate.client;

import java.util.function.BooleanSupplier;

/** Whether the cluster is known to be unavailable. All waits at startup share it, so that they do not add up. */
final class Outage {
  /** How long a cache waits for the cluster. */
  static final int CACHE_AFTER_MS = 3_000;

  private volatile boolean isActive;

  boolean isActive() {
    return isActive;
  }

  void set(boolean active) {
    isActive = active;
    wake();
  }

  /** Makes all waiting threads check their conditions again. */
  synchronized void wake() {
    notifyAll();
  }

  /** Returns false if the deadline passes first. The condition must not take a lock. */
  synchronized boolean await(BooleanSupplier condition, Deadline end) throws InterruptedException {
    return end.await(this, condition);
  }
}
