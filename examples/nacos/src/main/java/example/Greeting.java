package example;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.stereotype.Component;

/** Spring creates this bean again whenever greeter.properties changes. */
@Component
@RefreshScope
class Greeting {
  private final String format;

  Greeting(@Value("${greeting.format}") String format) {
    this.format = format;
  }

  String from(int port) {
    return format.formatted(port);
  }
}
