package io.quorate.client;

import java.io.IOException;

/** An operation failed. */
public final class QuorateException extends IOException {
  private static final long serialVersionUID = 1;
  private final int status;
  private final String reason;

  QuorateException(String message, int status, String reason) {
    super(message);
    this.status = status;
    this.reason = reason;
  }

  static QuorateException unreachable(String details) {
    return new QuorateException(details.isEmpty() ? "timed out: no member has responded" : details, 0, "UNREACHABLE");
  }

  /** Names the operation that failed, for the first of the causes that is not null. */
  static QuorateException failureOf(String what, QuorateException... causes) {
    for (var cause : causes) {
      if (cause != null) {
        return new QuorateException(what + " failed: " + cause.getMessage(), cause.status, cause.reason);
      }
    }
    return failureOf(what, unreachable(""));
  }

  /** Returns the HTTP status if the cluster rejected a request, and otherwise 0. */
  public int status() {
    return status;
  }

  /** Returns a stable name for the cause, such as PERMISSION_DENIED, NO_INSTANCE or UNREACHABLE. */
  public String reason() {
    return reason;
  }
}
