package io.quorate.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.quorate.client.Channel.Request;
import io.quorate.client.Subscription.Report;
import java.net.URLEncoder;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Does the work of a poll with the plain routes of 0.4.0, whose members take neither counts nor exit causes. */
final class Fallback {
  static final int INTERVAL_MS = 1_000;
  // How long to keep to these routes before checking whether the members have been upgraded.
  private static final int RETRY_MS = 60_000;

  private final Channel channel;
  private Deadline until = Deadline.in(0);

  Fallback(Channel channel) {
    this.channel = channel;
  }

  boolean isActive() {
    return !until.hasPassed();
  }

  /** Sends the poll, unless the members lack its route. */
  <T> T send(Request<T> poll, Round round, Channel.Timeouts timeouts) throws QuorateException, InterruptedException {
    Deadline next = until;
    if (!isActive()) {
      try {
        return channel.send(poll, Deadline.NEVER, round, timeouts);
      } catch (QuorateException e) {
        if (e.status() != 0 || !e.getMessage().contains("404 page not found")) {
          throw e;
        }
        next = Deadline.in(RETRY_MS);
      }
    }
    until = Deadline.in(0);
    try {
      var updates = Map.of("services", services(poll.body()), "documents", documents(poll.body()));
      T result = Channel.GSON.fromJson(Channel.GSON.toJsonTree(updates), poll.response());
      until = next;
      return result;
    } catch (RuntimeException e) {
      throw QuorateException.unreachable("unexpected response: " + e);
    }
  }

  private JsonArray services(Map<String, ?> poll) throws QuorateException, InterruptedException {
    var updates = new JsonArray();
    for (Object each : poll.get("leaving").equals(true) ? List.of() : (List<?>) poll.get("services")) {
      fetch("services/", (Report) each, "balanced=true&zone=" + encode(poll.get("zone")), "", updates);
    }
    return updates;
  }

  private JsonArray documents(Map<String, ?> poll) throws QuorateException, InterruptedException {
    var updates = new JsonArray();
    for (Object each : (List<?>) poll.get("documents")) {
      var report = (Report) each;
      // The ETag confirms a version, and so does a request that has neither an ETag nor a wait.
      String etag = report.pending() == null && String.valueOf(report.tag()).matches("\\d+") ? report.tag() : "";
      String query = "consumer=" + encode(poll.get("consumer"));
      if (!etag.isEmpty() && report.rejected() != null) {
        query += "&rejected=" + encode(report.rejected()) + "&using=" + report.using();
      }
      boolean hasCrashed = poll.get("exit") instanceof Exit exit && exit.isCrash();
      if (poll.get("leaving").equals(true) && !hasCrashed) {
        query += "&leaving=true";
      } else if (etag.isEmpty()) {
        query += "&wait=1ms";
      }
      fetch("config/", report, query, etag, updates);
    }
    return updates;
  }

  /** Adds the update, if there is one. */
  private void fetch(String route, Report report, String query, String etag, JsonArray updates)
      throws QuorateException, InterruptedException {
    String path = route + encode(report.name()).replace("%2F", "/").replace("+", "%20");
    var response = channel.send(Request.get(path + "?" + query, etag), Deadline.NEVER);
    var update = new JsonObject();
    String tag = response.etag();
    if (response.status() >= 400) {
      var error = Channel.GSON.fromJson(response.body(), JsonObject.class);
      error.addProperty("status", response.status());
      update.add("error", error);
      tag = tag.isEmpty() ? "!" + error.get("reason").getAsString() : tag;
    } else if (route.equals("config/")) {
      update.addProperty("version", Long.parseLong(tag));
      update.addProperty("value", Base64.getEncoder().encodeToString(response.content()));
      // These routes do not name the release, so compare with the stable version.
      if (response.status() != 304 && channel.send(Request.get(path, tag), Deadline.NEVER).status() != 304) {
        update.addProperty("release", 1);
      }
    } else {
      update.add("instances", Channel.GSON.fromJson(response.body(), JsonObject.class).get("instances"));
    }
    if (response.status() != 304 && !tag.equals(report.tag())) {
      update.addProperty("name", report.name());
      update.addProperty("tag", tag);
      updates.add(update);
    }
  }

  private static String encode(Object text) {
    return URLEncoder.encode(text.toString(), UTF_8);
  }
}
