package example.quorate;

import com.google.gson.Gson;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;

/** Follows a text document as a named consumer, which takes part in canary releases. */
public final class DocumentWatch<T> extends Worker {
  /** Validates a version of a document. An exception rejects the version. */
  @FunctionalInterface
  public interface Parser<T> {
    /** The text is null if the document does not exist. */
    T parse(String text) throws Exception;
  }

  private final Client client;
  private final String path;
  private final Parser<T> parser;
  private final Map<String, String> query = new HashMap<>();
  private final CountDownLatch ready = new CountDownLatch(1);
  private String etag;
  private String applied = "0";
  private volatile T value;

  public static <T> DocumentWatch<T> start(
      Client client, String namespace, String key, Map<String, ?> consumer, Parser<T> parser) {
    var watch = new DocumentWatch<>(client, "/api/v1/config/" + namespace + "/" + key, consumer, parser);
    watch.start();
    return watch;
  }

  private DocumentWatch(Client client, String path, Map<String, ?> consumer, Parser<T> parser) {
    super("document watch");
    this.client = client;
    this.path = path;
    this.parser = parser;
    query.put("consumer", new Gson().toJson(consumer));
  }

  /** Blocks until the parser has accepted a version. */
  public void awaitReady() throws InterruptedException {
    ready.await();
  }

  /** Returns the last version that the parser accepted, or null before the first one. */
  public T value() {
    return value;
  }

  @Override
  void step() throws IOException, InterruptedException {
    var response = client.poll(path, query, etag);
    if (response.status() == 304) {
      return;
    }
    etag = response.etag();
    try {
      value = parser.parse(response.status() == 200 ? response.body() : null);
    } catch (Exception e) {
      String reason = Objects.toString(e.getMessage(), e.toString());
      LOG.log(Level.WARNING, "rejected version {0}: {1}", etag, reason);
      query.put("rejected", "%.256s".formatted(reason));
      query.put("using", applied);
      return;
    }
    LOG.log(Level.INFO, "applied version {0}", etag);
    applied = etag;
    query.remove("rejected");
    query.remove("using");
    ready.countDown();
  }

  @Override
  void finish() throws IOException, InterruptedException {
    query.put("leaving", "true");
    client.get(path, query, etag);
  }
}
