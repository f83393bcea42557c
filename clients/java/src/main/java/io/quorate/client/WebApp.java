package io.quorate.client;

import static io.quorate.client.Retries.LOG;

import jakarta.servlet.ServletContext;
import java.lang.System.Logger.Level;

/** Registers a web application that is deployed in Tomcat 10 or later. */
public final class WebApp {
  /** The attribute through which Tomcat exposes its own objects. */
  static final String TOMCAT_RESOURCES = "org.apache.catalina.resources";

  private WebApp() {}

  /**
   * Call this in {@code contextInitialized}. It adds a {@link CountingFilter}, and registers the instance once Tomcat
   * serves the application. Before a shutdown, reload or undeployment, it drains the instance and lets requests finish.
   * It closes the client after {@code contextDestroyed}.
   *
   * @throws IllegalStateException in another container. The client is then closed.
   */
  public static void register(Client client, ServletContext context) {
    if (!isInTomcat(context)) {
      var error = new IllegalStateException("cannot drain before " + context.getServerInfo() + " stops serving. In an "
          + "embedded server, call register() and drain() yourself. "
          + "Otherwise, let `quorate run` register the container.");
      LOG.log(Level.ERROR, error.getMessage());
      client.abort(error);
      throw error;
    }
    TomcatLifecycle.attach(client, context).registerOnceServing();
    var filter = context.addFilter("quorate-" + System.identityHashCode(client), new CountingFilter(client));
    filter.setAsyncSupported(true);
    filter.addMappingForUrlPatterns(null, false, "/*");
  }

  /** GlassFish and Payara descend from an early Tomcat. They set the same attribute, to an object of another type. */
  static boolean isInTomcat(ServletContext context) {
    try {
      return Class.forName("org.apache.catalina.WebResourceRoot").isInstance(context.getAttribute(TOMCAT_RESOURCES));
    } catch (ClassNotFoundException e) {
      return false;
    }
  }
}
