package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import example.quorate.Client;
import example.quorate.DocumentWatch;
import example.quorate.Instance;
import example.quorate.Registration;
import example.quorate.ServiceWatch;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A web service that registers with Quorate, discovers its peers and follows a configuration document. */
public final class Greeter {
  private static final System.Logger LOG = System.getLogger(Greeter.class.getName());
  private static final Gson GSON = new GsonBuilder().setStrictness(Strictness.STRICT).create();

  record Settings(String message) {
    static Settings parse(String text) {
      if (text == null) {
        return new Settings("Hello");
      }
      var document = GSON.fromJson(text, JsonObject.class);
      if (document != null && document.get("message") instanceof JsonPrimitive message
          && message.isString() && !message.getAsString().isEmpty()) {
        return new Settings(message.getAsString());
      }
      throw new IllegalArgumentException("message must be a non-empty string");
    }
  }

  public static void main(String[] args) throws IOException {
    // On SIGTERM or Ctrl-C, interrupt this thread and keep the JVM alive until run() has closed its resources.
    var closed = new CompletableFuture<Void>();
    Thread main = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      main.interrupt();
      closed.join();
    }));
    try {
      run();
    } catch (InterruptedException e) {
      main.interrupt();
    } finally {
      closed.complete(null);
    }
  }

  @SuppressWarnings("try") // The registration is only held open.
  private static void run() throws IOException, InterruptedException {
    var env = System.getenv();
    String address = env.getOrDefault("ADDRESS", "127.0.0.1");
    int port = Integer.parseInt(env.getOrDefault("PORT", "8080"));
    String id = "greeter-" + address + "-" + port;

    String endpoints = env.getOrDefault("QUORATE_ENDPOINTS", "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103");
    var client = new Client(endpoints, env.getOrDefault("QUORATE_TOKEN", ""));

    var consumer = Map.of("service", "demo/greeter", "instance", id);
    try (var settings = DocumentWatch.start(client, "demo", "greeter.json", consumer, Settings::parse);
        var greeters = ServiceWatch.start(client, "demo", "greeter")) {
      settings.awaitReady();
      var server = HttpServer.create(new InetSocketAddress(address, port), 0);
      server.createContext("/", exchange -> greet(exchange, settings.value(), greeters.instances()));
      server.start();
      try (var registration = Registration.start(client, "demo", "greeter", new Instance(id, address, port))) {
        LOG.log(Level.INFO, "listening on " + address + ":" + port);
        Thread.sleep(Long.MAX_VALUE); // Until the shutdown hook interrupts.
      } finally {
        server.stop(1);
      }
    }
  }

  private static void greet(HttpExchange exchange, Settings settings, List<Instance> instances) throws IOException {
    var peers = instances.stream().map(each -> each.address() + ":" + each.port()).sorted().toList();
    byte[] body = GSON.toJson(Map.of("message", settings.message(), "peers", peers)).getBytes(UTF_8);
    try (exchange) {
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
