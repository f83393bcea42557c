package example;

import io.quorate.client.*;
import jakarta.servlet.*;
import jakarta.servlet.annotation.WebListener;

/** An application written for 0.5.0. It drains too late, which CountingFilter must make up for. */
@WebListener
public class Manual implements ServletContextListener {
  private Client client;

  @Override
  public void contextInitialized(ServletContextEvent event) {
    try {
      var me = Instance.fromEnv("demo/greeter");
      var context = event.getServletContext();
      client = Client.builder().instance(me).build();
      var message = client.watch(me.service() + ".json", Routes::parse, null);
      context.addServlet("routes", new Routes(client, message)).addMapping("/*");
      if (System.getenv("NO_FILTER") == null)
        context.addFilter("counts", new CountingFilter(client)).addMappingForUrlPatterns(null, false, "/*");
      client.register();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void contextDestroyed(ServletContextEvent event) {
    client.drain();
  }
}
