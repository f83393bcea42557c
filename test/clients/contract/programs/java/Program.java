import com.google.gson.Gson;
import io.quorate.client.Client;
import io.quorate.client.Document;
import io.quorate.client.Instance;
import io.quorate.client.QuorateException;
import io.quorate.client.Service;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;

/** The contract's test program. ../../program.ts describes its commands and its server. */
public final class Program {
  record Command(String command, String service, String id, List<String> endpoints, String token, String cacheDir,
      String name, String file, String path, String server, String how, int times, int calls, int errors, int graceMs,
      int timeoutMs, Integer weight) {}

  private final Map<String, Document<String>> documents = new HashMap<>();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private final List<String> finished = new CopyOnWriteArrayList<>();
  private final CountDownLatch resumed = new CountDownLatch(1);
  private Instance me;
  private Client client;
  private HttpClient http;
  private Runnable unlisten;
  private Map<String, Service> held = Map.of();

  public static void main(String[] args) throws Exception {
    var program = new Program();
    var gson = new Gson();
    var in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null;) {
      var command = gson.fromJson(line, Command.class);
      if (command.command.equals("end")) {
        program.end(command.how);
        return;
      }
      Object reply;
      try {
        reply = Map.of("result", program.query(command));
      } catch (Exception e) {
        reply = Map.of("error", e.toString(), "reason", e instanceof QuorateException known ? known.reason() : "");
      }
      System.out.println(gson.toJson(reply));
    }
  }

  private static String parse(String text) {
    if (text.startsWith("invalid")) throw new IllegalArgumentException("the value is invalid");
    return text;
  }

  private Object query(Command c) throws Exception {
    return switch (c.command) {
      case "watch" -> {
        documents.put(c.name, client.watch(c.name, Program::parse, c.file == null ? null : Path.of(c.file)));
        yield documents.get(c.name).value();
      }
      case "id" -> me.id();
      case "value" -> documents.get(c.name).value();
      case "heard" -> heard;
      case "finished" -> finished;
      case "pick" -> {
        var ids = new ArrayList<String>();
        var service = held.containsKey(c.name) ? held.get(c.name) : client.service(c.name);
        while (ids.size() < c.times) ids.add(service.pick().id());
        yield ids;
      }
      case "call" -> System.getenv("CALLER").equals("HttpClient") ? send(c) : open(c);
      case "threads" -> Thread.getAllStackTraces().keySet().stream().map(Thread::getName)
          .filter(name -> name.startsWith("quorate") || name.startsWith("pool-")).toList();
      default -> {
        execute(c);
        yield "";
      }
    };
  }

  private void execute(Command c) throws Exception {
    switch (c.command) {
      case "connect" -> connect(c);
      case "register" -> client.register();
      case "unwatch" -> documents.get(c.name).stop();
      case "listen" -> listen(documents.get(c.name));
      case "unlisten" -> unlisten.run();
      case "resume" -> resumed.countDown();
      case "follow" -> held = Map.of(c.name, client.service(c.name));
      case "count" -> client.count(c.calls, c.errors);
      case "serve" -> {
        if (c.server.equals("built-in")) Servers.startBuiltIn(client);
        else Servers.startTomcat(client, me, c.server.equals("HTTP/2"));
      }
      case "drain" -> client.drain();
      case "close" -> {
        if (c.timeoutMs == 0) client.close();
        else client.close(Duration.ofMillis(c.timeoutMs));
      }
      default -> throw new AssertionError("unknown command " + c.command);
    }
  }

  private void connect(Command c) throws IOException {
    me = c.service == null ? null : Instance.fromEnv(c.service);
    held = Map.of();
    if (c.id != null) {
      int weight = c.weight == null ? 7 : c.weight;
      me = new Instance(me.service(), c.id, me.address(), me.port(), "", "", weight, Map.of("tier", "gold"));
    }
    var builder = Client.builder().instance(me);
    if (c.endpoints != null) builder.endpoints(c.endpoints);
    if (c.token != null) builder.token(c.token);
    if (c.cacheDir != null) builder.cacheDir(Path.of(c.cacheDir));
    if (c.graceMs != 0) builder.grace(Duration.ofMillis(c.graceMs));
    client = builder.build();
  }

  private void listen(Document<String> document) {
    unlisten = document.onChange(value -> {
      heard.add(document.value());
      if (value.equals("unusable")) throw new IllegalStateException("the listener failed");
      if (value.equals("slow")) resumed.await();
      finished.add(value);
    });
  }

  private String open(Command c) throws Exception {
    return client.service(c.name).call(peer -> {
      var connection = peer.uri(c.path).toURL().openConnection();
      connection.setConnectTimeout(c.timeoutMs);
      connection.setReadTimeout(c.timeoutMs);
      try (var body = connection.getInputStream()) {
        return new String(body.readAllBytes());
      }
    });
  }

  private String send(Command c) throws Exception {
    if (http == null) http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    var request = HttpRequest.newBuilder().timeout(Duration.ofMillis(c.timeoutMs));
    var response =
        client.service(c.name).call(peer -> http.send(request.uri(peer.uri(c.path)).build(), BodyHandlers.ofString()));
    if (response.statusCode() != 200) throw new IOException("HTTP " + response.statusCode());
    return response.body();
  }

  private void end(String how) {
    switch (how) {
      case "orderly" -> client.runJob(() -> { });
      case "failure" -> client.abort(new IllegalStateException("a secret"));
      case "status" -> System.exit(3);
      case "close" -> {
        client.close();
        System.exit(0);
      }
      default -> { }
    }
  }
}
