package example;

import com.google.gson.JsonParser;
import io.quorate.client.Client;
import io.quorate.client.Instance;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

public class Greeter {
  static String parse(String text) {
    String message = JsonParser.parseString(text).getAsJsonObject().get("message").getAsString();
    if (message.isEmpty()) throw new IllegalArgumentException("message must be a non-empty string");
    return message;
  }

  public static void main(String[] args) throws Exception {
    var me = Instance.fromEnv("demo/greeter");
    var client = Client.builder().instance(me).cacheDir(Path.of(me.port() + ".services")).build();
    var message = client.watch(me.service() + ".json", Greeter::parse, Path.of(me.port() + ".cache"));
    client.serve(exchange -> {
      String path = exchange.getRequestURI().getPath();
      byte[] body = (message.value() + " from " + me.id()).getBytes(StandardCharsets.UTF_8);
      if (path.startsWith("/call/")) {
        try (var response = client.service(path.substring("/call/".length())).pick().uri("/").toURL().openStream()) {
          body = response.readAllBytes();
        }
      }
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    });
  }
}
