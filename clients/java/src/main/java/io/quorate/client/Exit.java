package io.quorate.client;

import java.util.Arrays;
import java.util.List;

/** Why the process ends. */
record Exit(String cause, String reason) {
  static final Exit ORDERLY = new Exit("orderly", "");
  static final Exit UNKNOWN = new Exit("unknown", "");
  private static final Exit SYSTEM_EXIT = crash("System.exit was called before the client was closed");
  private static final List<String> WEAKEST_FIRST = List.of("unknown", "orderly", "crash");

  static Exit crash(String reason) {
    return new Exit("crash", reason);
  }

  /** Call this in a shutdown hook. The JVM does not reveal the exit status, but the thread that waits for the hooks. */
  static Exit ofShutdown() {
    return ofShutdown(SYSTEM_EXIT);
  }

  /** Returns the default if no thread is seen to shut the JVM down. */
  static Exit ofShutdown(Exit otherwise) {
    for (var entry : Thread.getAllStackTraces().entrySet()) {
      String name = entry.getKey().getName();
      boolean runsHooks = Arrays.stream(entry.getValue()).anyMatch(
          each -> each.getClassName().equals("java.lang.Shutdown") && each.getMethodName().equals("runHooks"));
      if (runsHooks && name.matches("SIG\\w+ handler")) {
        return ORDERLY;
      }
      // DestroyJavaVM runs them once the last thread has ended, by returning or by throwing.
      if (runsHooks) {
        return name.equals("DestroyJavaVM") ? UNKNOWN : SYSTEM_EXIT;
      }
    }
    return otherwise;
  }

  boolean isCrash() {
    return cause.equals("crash");
  }

  boolean overrides(Exit other) {
    return other == null || WEAKEST_FIRST.indexOf(cause) > WEAKEST_FIRST.indexOf(other.cause);
  }
}
