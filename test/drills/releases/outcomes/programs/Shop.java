import io.quorate.client.Client;
import io.quorate.client.Instance;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;

/** See shop.ts. */
public final class Shop {
  public static void main(String[] args) throws Exception {
    String service = System.getenv("QUORATE_SERVICE");
    var client = Client.builder().instance(service == null ? null : Instance.fromEnv(service)).build();
    var document = client.watch(System.getenv("DOCUMENT"), text -> text, null);
    if (service != null) {
      client.serve(exchange -> exchange.sendResponseHeaders(query(document.value() + exchange.getRequestURI()), -1));
      return;
    }
    client.runJob(() -> {
      if (query(document.value() + "/") != 200) throw new IOException("the run failed");
    });
  }

  private static int query(String path) throws IOException {
    var url = URI.create(System.getenv("BACKEND") + "/" + path).toURL();
    return ((HttpURLConnection) url.openConnection()).getResponseCode();
  }
}
