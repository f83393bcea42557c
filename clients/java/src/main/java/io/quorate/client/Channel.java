package io.quorate.client;

import com.google.gson.Gson;
import io.quorate.client.Members.Target;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Sends requests to /api/v1 over one keep-alive connection, one at a time, and fails over between members. */
final class Channel {
  static final int TIMEOUT_MS = 3_000;
  static final Gson GSON = new Gson();
  private static final Pattern CLUSTER = Pattern.compile("[0-9a-z-]{1,64}");

  /**
   * A member may hold a request for {@code waitMs}. The response type's constructor rejects a malformed response.
   * If not null, {@code unheld} is the body to send without a wait after a failed attempt.
   */
  record Request<T>(String method, String path, Map<String, ?> body, long waitMs, Class<T> response,
      Map<String, ?> unheld) {
    Request(String method, String path, Map<String, ?> body, long waitMs, Class<T> response) {
      this(method, path, body, waitMs, response, null);
    }

    /** Until the next member has responded, other requests would keep trying the one that failed first. */
    Request<T> afterFailure() {
      return unheld == null ? this : new Request<>(method, path, unheld, 0, response);
    }
  }

  /** An error as members send it. */
  record Failure(int status, String reason, String message) {
    Failure {
      require(reason != null && !reason.isEmpty());
    }

    QuorateException toException(int httpStatus, String hint) {
      return new QuorateException("HTTP " + httpStatus + ": " + message + hint, httpStatus, reason);
    }
  }

  /** How long a member has to respond, beyond the time for which it may hold the request. */
  record Timeouts(int eachMs, int lastMemberMs) {
    static final Timeouts DEFAULT = new Timeouts(TIMEOUT_MS, TIMEOUT_MS);
  }

  final Members members;
  private final Consumer<Target> onFailover;
  private final ReentrantLock turn = new ReentrantLock(true);
  private final Spares spares;
  private volatile Connection connection;
  /** While this is set, every request fails at once. */
  volatile boolean isInterrupted;

  Channel(Members members, Consumer<Target> onFailover) {
    this.members = members;
    this.onFailover = onFailover;
    spares = new Spares(members);
  }

  static void require(boolean isValid) {
    if (!isValid) {
      throw new IllegalStateException("unexpected response");
    }
  }

  /** Tries every member, so the request must be idempotent. */
  <T> T send(Request<T> request, Deadline end) throws QuorateException, InterruptedException {
    return send(request, end, new Round(members), Timeouts.DEFAULT);
  }

  /** Tries the members that have not failed in this round yet. */
  <T> T send(Request<T> request, Deadline end, Round round, Timeouts timeouts)
      throws QuorateException, InterruptedException {
    if (!turn.tryLock(end.remainingMs(), TimeUnit.MILLISECONDS)) {
      throw QuorateException.unreachable("");
    }
    try {
      return tryMembers(request, end, round, timeouts);
    } finally {
      turn.unlock();
    }
  }

  boolean isUsing(Target target) {
    Connection current = connection;
    return current != null && current.target.equals(target);
  }

  Target lastTarget() {
    return connection.target;
  }

  /** Closes the connection, and makes the request in progress fail. */
  void interrupt() {
    isInterrupted = true;
    disconnect();
  }

  /** Like {@link #interrupt}, and also ends the attempts in the background. */
  void close() {
    interrupt();
    spares.clear();
  }

  private <T> T tryMembers(Request<T> first, Deadline end, Round round, Timeouts timeouts) throws QuorateException {
    Request<T> request = first;
    String tokenProblem = members.rereadToken();
    for (Target target = round.next(); target != null && !end.hasPassed(); target = round.next()) {
      int timeoutMs = round.isAtLastMember() ? timeouts.lastMemberMs() : timeouts.eachMs();
      String failure = "";
      try {
        var response = exchange(target, request, end, timeoutMs);
        members.noteResponse(target.uri());
        if (CLUSTER.matcher(response.cluster()).matches()) {
          members.cluster = response.cluster();
        }
        int status = response.status();
        if (status < 500) {
          spares.clear();
        } else {
          spares.forget(target);
        }
        if (status != 200) {
          round.lacksQuorum |= response.body().contains("\"NO_QUORUM\"");
          failure = response.summary() + ": ";
          require(status / 100 == 4 && status != 408 && status != 429);
          throw GSON.fromJson(response.body(), Failure.class).toException(status, tokenProblem);
        }
        return Objects.requireNonNull(GSON.fromJson(response.body(), request.response()), "empty response");
      } catch (QuorateException e) {
        throw e;
      } catch (IOException | RuntimeException e) {
        disconnect();
        if (isInterrupted) {
          throw new QuorateException("the request was canceled", 0, "CANCELLED");
        }
        if (e instanceof SocketTimeoutException) {
          // A second timeout would use up the time that a lease leaves for the other members.
          members.responsive.remove(target.uri());
        }
        round.failed(target, failure + (e.getCause() == null ? e : e.getCause()), request.waitMs());
      }
      request = request.afterFailure();
      onFailover.accept(target);
    }
    throw round.failure();
  }

  private Connection.Response exchange(Target target, Request<?> request, Deadline end, int timeoutMs)
      throws IOException {
    require(!isInterrupted);
    Connection spare = isUsing(target) && connection.isOpen() ? null : spares.take(target);
    if (spare != null) {
      disconnect();
      connection = spare;
    }
    if (isUsing(target) && connection.isOpen()) {
      try {
        return exchange(request, end, timeoutMs);
      } catch (EOFException | SocketException e) {
        // The member or a proxy may have closed the idle connection.
      }
    }
    Deadline openEnd = end.orEarlier(Deadline.in(timeoutMs));
    try {
      connect(target, openEnd);
      if (members.token != null && target.isExposed()) {
        connection.probe(openEnd);
        // A proxy may close the connection after each response.
        if (!connection.isOpen()) {
          connect(target, openEnd);
        }
      }
      return exchange(request, end, timeoutMs);
    } catch (SocketTimeoutException e) {
      spares.noteTimeout(target);
      throw e;
    }
  }

  private Connection.Response exchange(Request<?> request, Deadline end, int timeoutMs) throws IOException {
    require(!isInterrupted);
    return connection.exchange(request.method(), "/api/v1/" + request.path(), members.token,
        request.body() == null ? "" : GSON.toJson(request.body()),
        end.orEarlier(Deadline.in(request.waitMs() + timeoutMs)));
  }

  private void connect(Target target, Deadline end) throws IOException {
    disconnect();
    connection = new Connection(target);
    require(!isInterrupted);
    connection.open(members.tls(), end, end);
  }

  private void disconnect() {
    Connection current = connection;
    if (current != null) {
      current.close();
    }
  }
}
