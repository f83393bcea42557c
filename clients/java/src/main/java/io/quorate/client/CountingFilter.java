package io.quorate.client;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.FilterConfig;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;

/**
 * Counts the requests of a Jakarta servlet container for canary analysis, with their outcomes and durations.
 * In Tomcat, it also drains the instance before the server or the application stops.
 */
public final class CountingFilter implements Filter {
  private static final Set<String> METHODS_WITH_BODY = Set.of("POST", "PUT", "PATCH");

  private final Client client;

  /** Reports through this client. */
  public CountingFilter(Client client) {
    this.client = client;
  }

  @Override
  public void init(FilterConfig config) {
    if (WebApp.isInTomcat(config.getServletContext())) {
      TomcatLifecycle.attach(client, config.getServletContext());
    }
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (request.getDispatcherType() != DispatcherType.REQUEST) {
      chain.doFilter(request, response);
      return;
    }
    var http = (HttpServletRequest) request;
    var httpResponse = (HttpServletResponse) response;
    String path = http.getServletPath() + Objects.toString(http.getPathInfo(), "");
    // From HTTP/2 on, a body of unknown length has no Transfer-Encoding.
    boolean mayStream = !http.getProtocol().startsWith("HTTP/1") && METHODS_WITH_BODY.contains(http.getMethod());
    var served = client.requests.begin(path, http.getQueryString(), http::getHeader, mayStream, response::isCommitted);
    try {
      chain.doFilter(request, response);
      if (request.isAsyncStarted()) {
        request.getAsyncContext().addListener(new Completion(served, httpResponse));
      } else {
        served.end(httpResponse.getStatus(), null);
      }
    } catch (Throwable e) {
      served.end(httpResponse.getStatus(), e);
      throw e;
    }
  }

  private record Completion(ServedRequests.Served served, HttpServletResponse response) implements AsyncListener {
    @Override
    public void onComplete(AsyncEvent event) {
      served.end(response.getStatus(), null);
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
      event.getAsyncContext().addListener(this);
    }

    @Override
    public void onTimeout(AsyncEvent event) {}

    @Override
    public void onError(AsyncEvent event) {}
  }
}
