import com.ecwid.consul.v1.ConsulClient;
import com.ecwid.consul.v1.QueryParams;
import com.ecwid.consul.v1.Response;
import com.ecwid.consul.v1.agent.model.NewService;
import com.ecwid.consul.v1.health.HealthServicesRequest;
import com.ecwid.consul.v1.health.model.HealthService;
import com.ecwid.consul.v1.kv.model.GetValue;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Uses Consul's client as Spring Cloud Consul does: registers the application, sends heartbeats, and watches and
 * prints services and configuration. Arguments: host, port.
 */
public final class Application {
  private static final String ID = "app-1";

  public static void main(String[] args) {
    ConsulClient client = new ConsulClient(args[0], Integer.parseInt(args[1]));
    register(client);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> client.agentServiceDeregister(ID)));

    forever("heartbeat", () -> {
      client.agentCheckPass("service:" + ID);
      Thread.sleep(1_000);
    });
    follow("services", (wait) -> {
      HealthServicesRequest passing = HealthServicesRequest.newBuilder().setPassing(true).setQueryParams(wait).build();
      return client.getHealthServices("app", passing);
    }, (HealthService found) -> found.getService().getId());
    follow("configuration", (wait) -> client.getKVValues("config/app/", wait),
        (GetValue found) -> found.getKey() + "=" + found.getDecodedValue());
  }

  private static void register(ConsulClient client) {
    NewService.Check check = new NewService.Check();
    check.setTtl("30s");
    NewService service = new NewService();
    service.setId(ID);
    service.setName("app");
    service.setAddress("127.0.0.1");
    service.setPort(8080);
    service.setTags(List.of("spring"));
    service.setCheck(check);
    client.agentServiceRegister(service);
  }

  /** Prints a list whenever it changes. */
  private static <T> void follow(
      String what, Function<QueryParams, Response<List<T>>> ask, Function<T, String> text) {
    // The initial index that Spring uses.
    long[] index = {-1};
    String[] last = {null};
    forever(what, () -> {
      Response<List<T>> answer = ask.apply(new QueryParams(55, index[0]));
      index[0] = answer.getConsulIndex();
      List<T> values = answer.getValue() == null ? List.of() : answer.getValue();
      String now = values.stream().map(text).sorted().collect(Collectors.joining(" "));
      if (!Objects.equals(now, last[0])) System.out.println(what + ": " + now);
      last[0] = now;
    });
  }

  private interface Step {
    void run() throws Exception;
  }

  /** Continues after a failure, as Spring's schedulers do. */
  private static void forever(String what, Step step) {
    new Thread(() -> {
      while (true) {
        try {
          step.run();
        } catch (Exception error) {
          System.err.println(what + " failed: " + error);
          try {
            Thread.sleep(100);
          } catch (InterruptedException end) {
            return;
          }
        }
      }
    }).start();
  }
}
