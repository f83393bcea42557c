package example;

import com.google.gson.JsonParser;
import io.quorate.client.Client;
import io.quorate.client.Document;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.concurrent.locks.LockSupport;

/** The reader's own servlet, which the guide leaves out. */
public class Routes extends HttpServlet {
  private final Client client;
  private final Document<String> message;

  Routes(Client client, Document<String> message) {
    this.client = client;
    this.message = message;
  }

  static String parse(String text) {
    return JsonParser.parseString(text).getAsJsonObject().get("message").getAsString();
  }

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
    String path = request.getRequestURI();
    PathFaults.inject(path);
    if (path.startsWith("/call/")) {
      try (var body = client.service(path.substring("/call/".length())).pick().uri("/").toURL().openStream()) {
        body.transferTo(response.getOutputStream());
      }
    } else if (path.equals("/stream")) {
      while (true) {
        response.getOutputStream().write('.');
        response.flushBuffer();
        LockSupport.parkNanos(50_000_000);
      }
    } else {
      response.getWriter().print(message.value() + " from " + request.getLocalPort());
    }
  }
}
