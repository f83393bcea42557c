package example.quorate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Sends requests to one member of a Quorate cluster, and fails over to the next. Thread-safe. */
public final class Client {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  // Short enough to leave an unresponsive member before canary analysis counts the consumer as gone.
  private static final Duration WAIT = Duration.ofSeconds(10);

  record Response(int status, String etag, String body) {}

  /** The cluster rejected a request, and another member would do the same. */
  static final class StatusException extends IOException {
    private static final long serialVersionUID = 1;
    final int status;

    StatusException(int status, String message) {
      super(message);
      this.status = status;
    }
  }

  private final HttpClient http = HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
  private final List<URI> members;
  private final String token;
  private volatile int current;

  /** Takes comma-separated endpoints, each as host:port or as a URL. The token may be empty. */
  public Client(String endpoints, String token) {
    this.members = Arrays.stream(endpoints.split(","))
        .map(String::strip)
        .filter(each -> !each.isEmpty())
        .map(each -> URI.create(each.contains("://") ? each : "http://" + each))
        .toList();
    if (members.isEmpty()) {
      throw new IllegalArgumentException("at least one endpoint is required");
    }
    this.token = token.strip();
  }

  Response get(String path, Map<String, String> query, String etag) throws IOException, InterruptedException {
    return send(conditional(etag).timeout(TIMEOUT), path, query);
  }

  /** Sends a JSON body. The member may take up to {@code wait} longer than usual to respond. */
  Response write(String method, String path, String body, Duration wait) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder().method(method, BodyPublishers.ofString(body));
    return send(request.timeout(wait.plus(TIMEOUT)), path, Map.of());
  }

  /** Waits until the resource no longer matches the ETag. The status is 304 if it has not changed. */
  Response poll(String path, Map<String, String> query, String etag) throws IOException, InterruptedException {
    Duration wait = etag == null ? Duration.ZERO : WAIT;
    var withWait = new HashMap<>(query);
    withWait.put("wait", wait.toSeconds() + "s");
    return send(conditional(etag).timeout(wait.plus(TIMEOUT)), path, withWait);
  }

  /** Tries each member once, so the request must be idempotent. */
  private Response send(HttpRequest.Builder request, String path, Map<String, String> query)
      throws IOException, InterruptedException {
    if (!token.isEmpty()) {
      request.header("Authorization", "Bearer " + token);
    }
    String target = encode(path).replace("%2F", "/") + query.entrySet().stream()
        .map(each -> each.getKey() + "=" + encode(each.getValue()))
        .collect(joining("&", "?", ""));
    var failures = new ArrayList<String>();
    int first = current;
    for (int attempt = 0; attempt < members.size(); attempt++) {
      int index = (first + attempt) % members.size();
      URI member = members.get(index);
      Response response;
      try {
        var raw = http.send(request.uri(member.resolve(target)).build(), BodyHandlers.ofString());
        response = new Response(raw.statusCode(), raw.headers().firstValue("ETag").orElse(null), raw.body());
      } catch (IOException e) {
        failures.add(member + ": " + e);
        continue;
      }
      // The 404 for a missing document has an ETag, and is a result like any other.
      if (response.status() == 200 || response.etag() != null) {
        current = index;
        return response;
      }
      String message = member + ": HTTP " + response.status() + ": " + response.body().strip();
      if (response.status() < 500 && response.status() != 429) {
        throw new StatusException(response.status(), message);
      }
      failures.add(message);
    }
    throw new IOException(String.join("; ", failures));
  }

  private static HttpRequest.Builder conditional(String etag) {
    return etag == null ? HttpRequest.newBuilder() : HttpRequest.newBuilder().header("If-None-Match", etag);
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
