package example.quorate;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Repeats a step in a background thread until it is closed. */
abstract class Worker implements AutoCloseable {
  static final Logger LOG = System.getLogger(Worker.class.getPackageName());
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  private final ExecutorService executor = Executors.newSingleThreadExecutor();
  private final String name;

  Worker(String name) {
    this.name = name;
  }

  abstract void step() throws IOException, InterruptedException;

  /** Runs once after the last step. */
  void finish() throws IOException, InterruptedException {}

  final void start() {
    executor.execute(this::run);
  }

  private void run() {
    try {
      while (!executor.isShutdown()) {
        try {
          step();
        } catch (IOException | RuntimeException e) {
          LOG.log(Level.WARNING, "{0} failed, retrying: {1}", name, e);
          Thread.sleep(RETRY_DELAY.toMillis());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public final void close() {
    executor.shutdownNow();
    try {
      executor.awaitTermination(5, TimeUnit.SECONDS);
      finish();
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot close the {0}: {1}", name, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
