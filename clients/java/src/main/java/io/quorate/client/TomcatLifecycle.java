package io.quorate.client;

import static io.quorate.client.Retries.LOG;

import jakarta.servlet.ServletContext;
import java.lang.System.Logger.Level;
import org.apache.catalina.Container;
import org.apache.catalina.Context;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.LifecycleEvent;
import org.apache.catalina.LifecycleListener;
import org.apache.catalina.LifecycleState;
import org.apache.catalina.WebResourceRoot;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.mapper.MapperListener;

/**
 * Ties a client to Tomcat's own events. Those of the Servlet API do not fit: Tomcat starts routing requests to an
 * application after contextInitialized, and stops before contextDestroyed. Only load this class in Tomcat.
 */
final class TomcatLifecycle implements LifecycleListener {
  private final Client client;
  private final Context context;
  private final org.apache.catalina.Service service;
  /** False if the client may outlive the application, or serve others too. */
  private volatile boolean ownsClient;
  private volatile boolean mustRegister;
  private volatile boolean hasDrained;

  private TomcatLifecycle(Client client, Context context) {
    this.client = client;
    this.context = context;
    service = Container.getService(context);
    ownsClient = Client.class.getClassLoader() == context.getLoader().getClassLoader();
  }

  static TomcatLifecycle attach(Client client, ServletContext servletContext) {
    Context context = ((WebResourceRoot) servletContext.getAttribute(WebApp.TOMCAT_RESOURCES)).getContext();
    LifecycleListener[] others = context.findLifecycleListeners();
    for (var other : others) {
      if (other instanceof TomcatLifecycle attached && attached.client == client) {
        return attached;
      }
    }
    var listener = new TomcatLifecycle(client, context);
    listener.service.addLifecycleListener(listener);
    context.addLifecycleListener(listener);
    return listener;
  }

  void registerOnceServing() {
    ownsClient = mustRegister = true;
  }

  @Override
  public void lifecycleEvent(LifecycleEvent event) {
    switch (event.getType()) {
      case Lifecycle.AFTER_START_EVENT -> onStarted();
      case Lifecycle.BEFORE_STOP_EVENT -> beforeStop(event.getLifecycle());
      // This follows contextDestroyed, while the application can still load classes.
      case Lifecycle.CONFIGURE_STOP_EVENT -> detach();
      default -> { }
    }
  }

  private void onStarted() {
    // Listeners run in order. The mapper has added the routes by now, and must remove them after the drain.
    for (var other : context.findLifecycleListeners()) {
      if (other instanceof MapperListener) {
        context.removeLifecycleListener(other);
        context.addLifecycleListener(other);
      }
    }
    if (mustRegister && service.getState() == LifecycleState.STARTED && context.getState() == LifecycleState.STARTED) {
      try {
        client.register();
      } catch (QuorateException e) {
        // An exception here would stop Tomcat's other applications too.
        LOG.log(Level.ERROR, e.getMessage() + "; closing the client. Fix the cause, and redeploy the application.");
        client.abort(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void beforeStop(Lifecycle stopping) {
    if (hasDrained || (stopping == context && !ownsClient)) {
      return;
    }
    // Spring Boot has its own graceful shutdown, and removes the connectors before it stops Tomcat.
    if (service.findConnectors().length > 0) {
      hasDrained = true;
      boolean hasFailed = stopping.getState() == LifecycleState.FAILED;
      // A reload holds new requests back from its start, and they would time out during a long drain.
      boolean isReloading = context.getPaused();
      setPaused(false);
      client.beforeServerStops(
          hasFailed ? Exit.crash("the application failed to start") : Exit.ofShutdown(Exit.ORDERLY));
      setPaused(isReloading);
    }
  }

  /** Tomcat has no public way to do this, and no event before the pause. */
  private void setPaused(boolean isPaused) {
    if (context.getPaused() == isPaused) {
      return;
    }
    try {
      var setter = StandardContext.class.getDeclaredMethod("setPaused", boolean.class);
      setter.setAccessible(true);
      setter.invoke(context, isPaused);
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.log(Level.WARNING, "requests must wait while this reload drains; redeploy instead of reloading: " + e);
    }
  }

  /** A listener that stayed would keep the application's class loader alive. */
  private void detach() {
    service.removeLifecycleListener(this);
    context.removeLifecycleListener(this);
    if (ownsClient) {
      client.close();
    }
  }
}
