import io.quorate.client.Client;
import io.quorate.client.CountingFilter;
import io.quorate.client.Instance;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.HashMap;
import org.apache.catalina.startup.Tomcat;
import org.apache.coyote.http2.Http2Protocol;
import org.apache.tomcat.util.modeler.Registry;

/** The same handler in the built-in server and in a servlet container. */
final class Servers {
  private interface Response {
    OutputStream start(int status) throws IOException;
  }

  static void startBuiltIn(Client client) throws Exception {
    client.serve(exchange -> handle(exchange.getRequestURI().getQuery(), exchange.getRequestBody(), status -> {
      exchange.sendResponseHeaders(status, 0);
      return exchange.getResponseBody();
    }));
  }

  static void startTomcat(Client client, Instance me, boolean isHttp2) throws Exception {
    Registry.disableRegistry();
    var tomcat = new Tomcat();
    tomcat.setPort(me.port());
    tomcat.getConnector().setProperty("address", me.address());
    if (isHttp2) {
      var protocol = new Http2Protocol();
      // By default, Tomcat closes a connection that sends tiny frames.
      protocol.setOverheadDataThreshold(0);
      tomcat.getConnector().addUpgradeProtocol(protocol);
    }
    tomcat.addContext("", null).addServletContainerInitializer((classes, context) -> {
      context.addFilter("counting", new CountingFilter(client)).addMappingForUrlPatterns(null, false, "/*");
      context.addServlet("handler", new HttpServlet() {
        @Override
        protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
          handle(request.getQueryString(), request.getInputStream(), status -> {
            response.setStatus(status);
            return response.getOutputStream();
          });
        }
      }).addMapping("/*");
    }, null);
    tomcat.start();
  }

  private static void handle(String query, InputStream upload, Response response) throws IOException {
    System.err.println("handling " + query);
    var plan = new HashMap<String, String>();
    for (String pair : query == null ? new String[0] : query.split("&")) plan.put(pair.split("=")[0], pair.split("=")[1]);
    String mode = plan.getOrDefault("mode", "");
    int ms = Integer.parseInt(plan.getOrDefault("ms", "0"));
    if (mode.equals("throw")) throw new IllegalStateException("the handler failed");
    if (mode.equals("decode")) upload.readNBytes(7);
    if (!mode.equals("stream")) sleep(ms);
    var body = response.start(Integer.parseInt(plan.getOrDefault("status", "200")));
    for (;; ms -= 200) {
      body.write('.');
      body.flush();
      if (mode.equals("break")) throw new IllegalStateException("the body failed");
      if (!mode.equals("stream") || ms <= 0) return;
      sleep(200);
    }
  }

  private static void sleep(int ms) throws IOException {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException e) {
      throw new InterruptedIOException();
    }
  }
}
