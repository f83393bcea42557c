package io.quorate.client;

import java.time.Duration;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * One call of a gRPC server, which is counted for canary analysis. An interceptor gets it from {@link Client#countRpc},
 * and reports the call's events from any thread.
 */
public final class CountedRpc {
  // These services say nothing about real calls, and would dilute their error rate.
  private static final Pattern MONITOR = Pattern.compile("/?grpc\\.(health|reflection|channelz)\\.");
  // The codes whose HTTP status in google.rpc.Code is from 400 to 499: CANCELLED, INVALID_ARGUMENT, NOT_FOUND,
  // ALREADY_EXISTS, PERMISSION_DENIED, RESOURCE_EXHAUSTED, FAILED_PRECONDITION, ABORTED, OUT_OF_RANGE, UNAUTHENTICATED.
  private static final Set<Integer> REFUSALS = Set.of(1, 3, 5, 6, 7, 8, 9, 10, 11, 16);
  // A caller's timer starts before the server's, so its cancellation can arrive ahead of the deadline.
  private static final double DEADLINE_SHARE = 0.9;

  private final ServedRequests.Served served;
  private final boolean isStream;
  private final Deadline timesOut;
  private volatile boolean hasSent;

  CountedRpc(ServedRequests requests, String method, boolean isStream, Duration timeout) {
    this.isStream = isStream;
    timesOut = timeout == null ? Deadline.NEVER : Deadline.in((long) (DEADLINE_SHARE * timeout.toMillis()));
    served = requests.beginRpc(isStream, MONITOR.matcher(method).lookingAt());
  }

  /** Reports that the handler sends a message. */
  public void onSend() {
    hasSent = true;
  }

  /** Reports the number of the status code that the handler closes the call with. */
  public void onClose(int code) {
    // gRPC fails a unary call that is completed without a response.
    boolean hasSucceeded = code == 0 && (isStream || hasSent);
    served.end(hasSucceeded ? 200 : REFUSALS.contains(code) ? 400 : 500, null);
  }

  /** Reports that the call is over. If it was neither closed nor canceled, its handler has thrown. */
  public void onEnd(boolean wasCanceled) {
    if (!wasCanceled) {
      served.end(500, null);
    } else if (isStream && hasSent) {
      served.end(200, null);
    } else {
      served.abandon(timesOut.hasPassed());
    }
  }
}
