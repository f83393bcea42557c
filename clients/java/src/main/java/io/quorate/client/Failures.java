package io.quorate.client;

import io.quorate.client.Counts.Outcome;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Classifies the exceptions of HTTP clients and servers, by name where this library does not depend on them. */
final class Failures {
  // A shorter timeout means that the caller's deadline was nearly spent, which says nothing about the instance.
  private static final Duration MIN_CONNECT_TIME = Duration.ofMillis(100);
  private static final Pattern NO_ROUTE = Pattern.compile("(?i)is unreachable|host is down|no route to host");
  private static final Pattern DISCONNECT =
      Pattern.compile("ClientAbortException|AsyncRequestNotUsableException|EofException");
  private static final Pattern GRIZZLY_BUFFER =
      Pattern.compile("org\\.glassfish\\.grizzly\\.http\\.io\\.(In|Out)putBuffer");

  private Failures() {}

  /** Returns true if an outgoing request failed without establishing a connection. */
  static boolean isConnectFailure(Throwable failure, Duration elapsed) {
    if (causes(failure).anyMatch(Failures::isConnectTimeout)) {
      return elapsed.compareTo(MIN_CONNECT_TIME) >= 0;
    }
    return causes(failure).anyMatch(each -> each instanceof ConnectException || each instanceof NoRouteToHostException
        || each instanceof UnknownHostException || each instanceof UnresolvedAddressException
        || (each instanceof SocketException && NO_ROUTE.matcher(String.valueOf(each.getMessage())).find()));
  }

  /** Classifies an outgoing request that has thrown. */
  static Outcome outcomeOf(Throwable failure) {
    if (causes(failure).anyMatch(each -> each.getClass().getSimpleName().contains("Timeout"))) {
      return Outcome.HUNG;
    }
    return causes(failure).anyMatch(Failures::isRefusal) ? Outcome.REFUSED : Outcome.FAILED;
  }

  /** HttpURLConnection throws for an error status, with a class of its own for 404 and 410. */
  private static boolean isRefusal(Throwable failure) {
    return hasFrame(failure, "sun.net.www.protocol.http.HttpURLConnection", "getInputStream")
        && (failure instanceof FileNotFoundException
            || String.valueOf(failure.getMessage()).contains("HTTP response code: 4"));
  }

  /** Only the outermost exception tells, because some clients implement a timeout by canceling. */
  static boolean isCancellation(Throwable failure) {
    return failure instanceof CancellationException || failure.getCause() instanceof InterruptedException;
  }

  /** Returns true if a handler failed because its own caller had disconnected. */
  static boolean isDisconnect(Throwable failure) {
    return causes(failure).anyMatch(each -> DISCONNECT.matcher(each.getClass().getSimpleName()).matches()
        || (each instanceof IOException && isInServerIo(each)));
  }

  /** The JDK's server and GlassFish throw a plain IOException. */
  private static boolean isInServerIo(Throwable failure) {
    return hasFrame(failure, "sun.net.httpserver.Request$WriteStream", "write")
        || hasFrame(failure, "sun.net.httpserver.LeftOverInputStream", "read")
        || Stream.of(failure.getStackTrace()).anyMatch(frame -> GRIZZLY_BUFFER.matcher(frame.getClassName()).matches());
  }

  static boolean isInUpload(Throwable failure) {
    return causes(failure).flatMap(each -> Stream.of(each.getStackTrace()))
        .anyMatch(frame -> frame.getMethodName().equals("read"));
  }

  private static boolean isConnectTimeout(Throwable failure) {
    return failure.getClass().getSimpleName().contains("ConnectTimeout")
        || (failure instanceof SocketTimeoutException && (hasFrame(failure, "java.net.Socket", "connect")
            || hasFrame(failure, "sun.nio.ch.SocketAdaptor", "connect")));
  }

  private static boolean hasFrame(Throwable failure, String type, String method) {
    return Stream.of(failure.getStackTrace())
        .anyMatch(frame -> frame.getClassName().equals(type) && frame.getMethodName().equals(method));
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(10);
  }
}
