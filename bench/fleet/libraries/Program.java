import com.google.gson.Gson;
import io.quorate.client.Client;
import io.quorate.client.Instance;
import io.quorate.client.QuorateException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;

/** Runs the programs of a plan in this process, each with its own client. See libraries.ts. */
public class Program {
  record Plan(String service, String id, String address, String zone, String document, List<String> services, int atMs) {}

  static Client start(Plan plan) throws Exception {
    var me = new Instance(plan.service(), plan.id(), plan.address(), 8080, plan.zone(), "", 100, Map.of());
    var client = new Client(me, System.getenv());
    client.watch(plan.document(), text -> text, null);
    client.register();
    for (var service : plan.services().stream().map(client::service).toList()) {
      try {
        service.pick();
      } catch (QuorateException e) {
        // The service has no instances yet.
      }
    }
    return client;
  }

  public static void main(String[] args) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    var plans = new Gson().fromJson(input.readLine(), Plan[].class);
    var starts = new ArrayList<FutureTask<Client>>();
    long began = System.currentTimeMillis();
    for (Plan plan : plans) {
      Thread.sleep(Math.max(0, began + plan.atMs() - System.currentTimeMillis()));
      var task = new FutureTask<>(() -> start(plan));
      starts.add(task);
      new Thread(task).start();
    }
    for (var task : starts) {
      task.get();
    }
    System.out.println("started");
    input.read();
  }
}
