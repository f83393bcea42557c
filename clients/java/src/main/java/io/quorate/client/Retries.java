package io.quorate.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.ThreadLocalRandom;

/** Holds the last error of a background task, and logs each new one once. */
final class Retries {
  static final Logger LOG = System.getLogger(Retries.class.getPackageName());

  private final String what;
  volatile QuorateException error;

  Retries(String what) {
    this.what = what;
  }

  /** Returns the milliseconds to wait before the next attempt. */
  long failed(QuorateException next) {
    if (error == null || !error.getMessage().equals(next.getMessage())) {
      LOG.log(Level.WARNING, what + " failed; retrying: " + next.getMessage());
    }
    error = next;
    return ThreadLocalRandom.current().nextLong(500, 1_500);
  }

  /** Like {@link #failed}, for an error such as a lack of memory, which must not end the task for good. */
  long failedUnexpectedly(Throwable cause) {
    return failed(QuorateException.unreachable(cause.toString()));
  }

  void succeeded() {
    if (error != null) {
      LOG.log(Level.INFO, what + " has recovered");
    }
    error = null;
  }

  static Thread start(String name, Runnable task) {
    var thread = new Thread(task, "quorate " + name);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }
}
