import io.quorate.client.Client;
import io.quorate.client.WebApp;
import jakarta.servlet.ServletContext;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Uses the Java library's support for jobs and servlet containers.
 * groups/programs/libraries.ts describes its environment. One line a step: "ok NAME" or "FAIL NAME: WHY".
 */
public final class Containers {
  static int failed;

  static void equal(Object actual, Object expected) {
    if (!Objects.equals(actual, expected)) throw new AssertionError(actual + " is not " + expected);
  }

  interface Step {
    void run() throws Exception;
  }

  static void job() throws Exception {
    var client = Client.builder().build();
    var values = new ArrayList<Integer>();
    client.runJob(() -> values.add(client.watch("cached/limit", Integer::valueOf, null).value()));
    equal(values, List.of(42));
  }

  static void failingJob() throws Exception {
    var client = Client.builder().build();
    var failure = new IOException("the job failed");
    Client.Job<IOException> job = () -> {
      throw failure;
    };
    try {
      client.runJob(job);
      equal("a return", "an exception");
    } catch (IOException thrown) {
      equal(thrown, failure);
    }
  }

  static void outsideTomcat() throws Exception {
    var types = new Class<?>[] {ServletContext.class};
    var context = (ServletContext) Proxy.newProxyInstance(Containers.class.getClassLoader(), types, (self, method, args) -> null);
    try {
      WebApp.register(Client.builder().build(), context);
      equal("a return", "an exception");
    } catch (IllegalStateException expected) {
      // Only Tomcat allows a drain before it stops serving.
    }
  }

  static void step(String name, Step step) {
    try {
      step.run();
      System.out.println("ok " + name);
    } catch (Exception | AssertionError failure) {
      failed++;
      System.out.println("FAIL " + name + ": " + failure);
    }
  }

  public static void main(String[] args) {
    step("a job", Containers::job);
    step("a failing job", Containers::failingJob);
    step("a web application outside Tomcat", Containers::outsideTomcat);
    System.out.println("end " + failed);
  }
}
