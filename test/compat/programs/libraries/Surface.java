import io.quorate.client.Client;
import io.quorate.client.Document;
import io.quorate.client.Instance;
import io.quorate.client.QuorateException;
import io.quorate.client.Service;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Logger;

/**
 * Uses the Java library's registration, documents and services.
 * groups/programs/libraries.ts describes its arguments and environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
 */
public final class Surface {
  static final String ENDPOINT = System.getenv("QUORATE_ENDPOINTS");
  static final String TOKEN = System.getenv("QUORATE_TOKEN");
  static final Map<String, String> DENIED = Map.of("QUORATE_ENDPOINTS", ENDPOINT, "QUORATE_TOKEN", "wrong");
  static final Logger LOG = Logger.getLogger("io.quorate.client");
  static final Document.Parser<Integer> PARSER = new Document.Parser<>() {
    @Override
    public Integer parse(String text) throws Exception {
      return Integer.valueOf(text);
    }
  };
  static String namespace;
  static String caFile;
  static int failed;

  interface Step {
    void run() throws Exception;
  }

  /** Never called. It stops compiling if a method gains or loses a checked exception. */
  static void checkedExceptions(Client client, Service service, Document<String> document) {
    try {
      new Client(null, Map.of());
    } catch (IOException expected) {
      // Declared.
    }
    try {
      client.serve(exchange -> {});
    } catch (IOException | InterruptedException expected) {
      // Declared.
    }
    try {
      client.register();
    } catch (QuorateException | InterruptedException expected) {
      // Declared.
    }
    try {
      client.watch("", text -> text, null);
    } catch (QuorateException | InterruptedException expected) {
      // Declared.
    }
    try {
      service.pick();
    } catch (QuorateException expected) {
      IOException general = expected;
    }
    client.service(document.value()).eject(Instance.fromEnv(""));
    client.close();
  }

  static String send(String method, URI uri, String body) throws IOException {
    var connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestMethod(method);
    connection.setRequestProperty("Authorization", "Bearer " + TOKEN);
    connection.setRequestProperty("Accept", "application/json");
    if (body != null) {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      connection.getOutputStream().write(body.getBytes());
    }
    try (var reply = connection.getInputStream()) {
      return new String(reply.readAllBytes());
    }
  }

  static String api(String method, String route, String name, String body) throws IOException {
    return send(method, URI.create("http://" + ENDPOINT + "/api/v1/" + route + "/" + namespace + "/" + name), body);
  }

  static void put(String key, String text) throws IOException {
    api("PUT", "documents", key, "{\"value\":{\"text\":\"" + text + "\"}}");
  }

  static int count(String service) throws IOException {
    return api("GET", "services", service, null).split("\"address\"").length - 1;
  }

  static void equal(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) {
      throw new AssertionError(actual + " is not " + expected);
    }
  }

  static <T extends Exception> T thrown(Class<T> type, Step step) {
    try {
      step.run();
    } catch (Exception e) {
      return type.cast(e);
    }
    throw new AssertionError("no " + type + " was thrown");
  }

  static void until(String what, Callable<Boolean> probe) throws Exception {
    for (long start = System.nanoTime(); !probe.call(); Thread.sleep(20)) {
      if (System.nanoTime() - start > 60e9) {
        throw new AssertionError("timed out waiting until " + what);
      }
    }
  }

  static void errors() throws Exception {
    var both = Map.of("QUORATE_TOKEN", "a", "QUORATE_TOKEN_FILE", "b");
    thrown(IllegalArgumentException.class, () -> new Client(null, both));
    var consumer = new Client(null, System.getenv());
    try (AutoCloseable closing = consumer) {
      thrown(NullPointerException.class, consumer::register);
    }
    thrown(IllegalStateException.class, () -> consumer.service(namespace + "/late"));
    String name = namespace + "/denied";
    try (var client = new Client(new Instance(name, "", "127.0.0.1", 9, "", "", 100, Map.of()), DENIED)) {
      for (Step step : List.<Step>of(client::register, () -> client.watch(name, PARSER, null), client.service(name)::pick)) {
        int status = thrown(QuorateException.class, step).status();
        equal(status, 401);
      }
    }
  }

  static void instance() {
    var me = new Instance("a/b", "", "::1", 80, "z", "v", 7, Map.of("k", "v"));
    Record asRecord = me;
    List<String> texts = List.of(me.service(), me.id(), me.address(), me.zone(), me.version());
    List<Integer> numbers = List.of(me.port(), me.weight());
    Map<String, String> metadata = me.metadata();
    equal(List.of(texts, numbers, metadata), List.of(List.of("a/b", "1-80", "::1", "z", "v"), List.of(80, 7), Map.of("k", "v")));
    equal(List.of(me.uri("/a"), me.uri("b")), List.of(URI.create("http://[::1]:80/a"), URI.create("http://[::1]:80/b")));
    int port = Integer.parseInt(System.getenv("PORT"));
    equal(Instance.fromEnv("a/b"), new Instance("a/b", "127.0.0.1-" + port, "127.0.0.1", port, "eu-1", "1.2.3", 100, Map.of()));
  }

  static void connecting() throws Exception {
    put("connect", "1");
    Files.writeString(Path.of("token"), TOKEN + "\n");
    for (var settings : List.of(
        Map.of("QUORATE_ENDPOINTS", "127.0.0.1:1,http://" + ENDPOINT, "QUORATE_TOKEN_FILE", "token"),
        Map.of("QUORATE_ENDPOINTS", ENDPOINT, "QUORATE_TOKEN", TOKEN, "QUORATE_CACERT", caFile))) {
      try (var client = new Client(null, settings)) {
        equal(client.watch(namespace + "/connect", Integer::valueOf, null).value(), 1);
      }
    }
  }

  static void documents() throws Exception {
    put("limit", "1");
    var logged = new AtomicInteger();
    try (var client = new Client(null, System.getenv())) {
      Document<Integer> limit = client.watch(namespace + "/limit", PARSER, Path.of("cache"));
      equal(limit.value(), 1);
      put("limit", "2");
      until("the change is applied", () -> limit.value() == 2);
      LOG.setFilter(record -> logged.incrementAndGet() > 0);
      put("limit", "many");
      until("the rejection is reported", () -> api("GET", "consumers", "limit", null).contains("NumberFormatException"));
      equal(List.of(limit.value(), logged.get() > 0), List.of(2, true));
    }
    try (var client = new Client(null, DENIED)) {
      equal(client.watch(namespace + "/limit", PARSER, Path.of("cache")).value(), 2);
    }
  }

  static Set<Instance> picks(Service service) throws QuorateException {
    var picked = new HashSet<Instance>();
    for (int i = 0; i < 10; i++) {
      picked.add(service.pick());
    }
    return picked;
  }

  static void discovery() throws Exception {
    String name = namespace + "/web";
    var first = new Instance(name, "first", "127.0.0.1", 9, "eu-1", "v1", 7, Map.of("lane", "blue"));
    var second = new Instance(name, "", "127.0.0.1", 10, "eu-1", "", 7, Map.of());
    try (var consumer = new Client(null, System.getenv())) {
      equal(thrown(QuorateException.class, consumer.service(namespace + "/none")::pick).status(), 0);
      try (var one = new Client(first, System.getenv()); var two = new Client(second, System.getenv())) {
        one.register();
        two.register();
        Service web = consumer.service(name);
        equal(web == consumer.service(name), true);
        equal(picks(web), Set.of(first, second));
        web.eject(second);
        equal(picks(web), Set.of(first));
        one.close();
        equal(count("web"), 1);
      }
      equal(count("web"), 0);
    }
  }

  /** The shutdown hook deregisters the instance, which groups/programs/libraries.ts checks after the exit. */
  static void serving() throws Exception {
    var me = Instance.fromEnv(namespace + "/served");
    new Client(me, System.getenv()).serve(exchange -> {
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write("hello".getBytes());
    });
    equal(List.of(count("served"), send("GET", me.uri("/"), null)), List.of(1, "hello"));
  }

  static void run(String name, Step step) {
    try {
      step.run();
      System.out.println("ok " + name);
    } catch (Exception | AssertionError | LinkageError e) {
      failed++;
      System.out.println("FAIL " + name + ": " + e.toString().replace('\n', ' '));
    }
  }

  public static void main(String[] args) {
    namespace = args[0];
    caFile = args[1];
    run("errors", Surface::errors);
    run("instance", Surface::instance);
    run("connecting", Surface::connecting);
    run("documents", Surface::documents);
    run("discovery", Surface::discovery);
    run("serving", Surface::serving);
    System.out.println("end " + failed);
    System.exit(0);
  }
}
