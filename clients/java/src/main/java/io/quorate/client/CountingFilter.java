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
    String userAgent = ((HttpServletRequest) request).getHeader("User-Agent");
    Runnable count = () -> client.countServed(userAgent, ((HttpServletResponse) response).getStatus());
    try {
      chain.doFilter(request, response);
    } catch (IOException | ServletException | RuntimeException | Error e) {
      client.countServed(userAgent, 500);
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
