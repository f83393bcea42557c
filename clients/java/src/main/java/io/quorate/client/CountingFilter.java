package io.quorate.client;

import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Objects;

/** Counts a servlet container's requests for canary analysis. A status of 500 or more, or an exception, is an error. */
public final class CountingFilter implements Filter {
  private final Client client;

  /** Reports through this client. */
  public CountingFilter(Client client) {
    this.client = client;
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    var http = (HttpServletRequest) request;
    String userAgent = http.getHeader("User-Agent");
    String path = http.getServletPath() + Objects.toString(http.getPathInfo(), "");
    Runnable count = () -> client.countServed(userAgent, path, ((HttpServletResponse) response).getStatus());
    try {
      chain.doFilter(request, response);
    } catch (IOException | ServletException | RuntimeException | Error e) {
      client.countServed(userAgent, path, 500);
      throw e;
    }
    if (request.isAsyncStarted()) {
      request.getAsyncContext().addListener(new Completion(count));
    } else {
      count.run();
    }
  }

  private record Completion(Runnable count) implements AsyncListener {
    @Override
    public void onComplete(AsyncEvent event) {
      count.run();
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
